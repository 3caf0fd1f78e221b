/// Statistics of client connections, and the four-letter words that report them. Start with
/// [ClientStats] and [FourLetterWords].
@NullMarked
package dev.ensemble.server.client.stats;

import org.jspecify.annotations.NullMarked;
