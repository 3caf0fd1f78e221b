/// The CA that the operator keeps for each ensemble, the certificates that it signs, and their
/// renewal. Imports none of our other packages.
///
/// Start reading at [CertificateRotation].
@NullMarked
package dev.ensemble.operator.certificates;

import org.jspecify.annotations.NullMarked;
