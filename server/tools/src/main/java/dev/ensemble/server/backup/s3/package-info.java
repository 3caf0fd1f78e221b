/// Access to a bucket of an S3-compatible store, for backups and imports. The only package that
/// uses the AWS SDK. Start with [Bucket].
@NullMarked
package dev.ensemble.server.backup.s3;

import org.jspecify.annotations.NullMarked;
