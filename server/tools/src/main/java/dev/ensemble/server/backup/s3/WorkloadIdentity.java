package dev.ensemble.server.backup.s3;

import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.core.SdkSystemSetting;

import java.io.IOException;

/// Credentials of the role that Amazon EKS gives to a pod's service account. The variables are
/// those of all AWS SDKs. The role of the machine is never used, so the instance metadata service
/// is never queried.
final class WorkloadIdentity {
    private WorkloadIdentity() {}

    static boolean isPresent() {
        return hasWebIdentity() || has(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI);
    }

    private static boolean hasWebIdentity() {
        return has(SdkSystemSetting.AWS_WEB_IDENTITY_TOKEN_FILE)
                && has(SdkSystemSetting.AWS_ROLE_ARN);
    }

    /// Returns the credentials, which refresh automatically.
    ///
    /// @param region region of the bucket, whose token service is used
    /// @throws IOException if this process has no such identity
    static AwsCredentialsProvider credentials(String region) throws IOException {
        if (hasWebIdentity()) {
            // Without a region the SDK would query the instance metadata service for one.
            if (!has(SdkSystemSetting.AWS_REGION)) {
                System.setProperty(SdkSystemSetting.AWS_REGION.property(), region);
            }
            return WebIdentityTokenFileCredentialsProvider.create();
        }
        if (has(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI)) {
            return ContainerCredentialsProvider.builder().build();
        }
        throw new IOException(
                "there are no credentials: neither a directory with %s and %s is given, nor does the"
                                .formatted(Bucket.ACCESS_KEY, Bucket.SECRET_KEY)
                        + " environment have %s and %s, or %s, as Amazon EKS sets them for a service account with a role"
                                .formatted(
                                        SdkSystemSetting.AWS_WEB_IDENTITY_TOKEN_FILE,
                                        SdkSystemSetting.AWS_ROLE_ARN,
                                        SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI));
    }

    private static boolean has(SdkSystemSetting setting) {
        return !setting.getStringValue().orElse("").isEmpty();
    }
}
