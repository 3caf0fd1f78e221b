/// Access to a bucket of an S3-compatible store, for backups and imports. The only package that
/// uses Amazon's library; imports no other package of ours except `files`. Start with [Bucket].
@NullMarked
package dev.ensemble.server.backup.s3;

import org.jspecify.annotations.NullMarked;
