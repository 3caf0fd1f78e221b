package dev.ensemble.e2e.client;

import org.gaul.s3proxy.S3Proxy;
import org.gaul.s3proxy.auth.AuthenticationType;
import org.gaul.s3proxy.blobstore.BlobStore;
import org.gaul.s3proxy.nio2blob.FilesystemNio2BlobStore;
import org.gaul.s3proxy.nio2blob.TransientNio2BlobStore;

import java.net.Inet4Address;
import java.net.NetworkInterface;
import java.net.URI;

/// S3-compatible store with one bucket. Runs until standard input is closed.
///
/// Arguments: bucket, access key id, secret key, and optionally a directory whose subdirectory with
/// the bucket's name holds the objects. Without it the bucket is in memory. At startup, prints one
/// line with address and port for each address of this host.
public final class BackupStore {
    private BackupStore() {}

    public static void main(String[] args) throws Exception {
        if (args.length != 3 && args.length != 4) {
            System.err.println("usage: BackupStore BUCKET KEY_ID SECRET [FOLDER]");
            System.exit(2);
        }
        BlobStore kept =
                args.length == 3
                        ? new TransientNio2BlobStore()
                        : new FilesystemNio2BlobStore(args[3]);
        if (args.length == 3) {
            kept.createContainer(args[0]);
        }
        S3Proxy proxy =
                S3Proxy.builder()
                        .blobStore(kept)
                        .endpoint(URI.create("http://0.0.0.0:0"))
                        .awsAuthentication(AuthenticationType.AWS_V2_OR_V4, args[1], args[2])
                        .build();
        proxy.start();
        NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(each -> each instanceof Inet4Address && !each.isLoopbackAddress())
                .forEach(each -> System.out.println(each.getHostAddress() + " " + proxy.getPort()));
        System.out.println("ready");
        while (System.in.read() >= 0) {
            // The caller keeps the input open while it needs the store.
        }
        proxy.stop();
        System.exit(0);
    }
}
