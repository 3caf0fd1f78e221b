package dev.ensemble.cli.kubectl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.cli.SharedSerialization;
import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.ErrorStreamMessage;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.server.mock.StatusStreamMessage;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;

/// The commands in pods and the port forwards behind `kubectl ensemble console`, against a mock API
/// server.
@EnableKubernetesMockClient(
        https = false,
        kubernetesClientBuilderCustomizer = SharedSerialization.class)
@Timeout(600)
final class MemberPodsTest {
    private static final String POD = "/api/v1/namespaces/shop/pods/orders-0";
    private static final ConsoleTunnel.Member MEMBER = new ConsoleTunnel.Member("orders-0", "a", 0);

    @SuppressWarnings("NullAway.Init") // Set by the extension.
    private KubernetesMockServer server;

    private MemberPods pods(boolean write) {
        return pods(write, MemberPods.Use.COMMAND);
    }

    private MemberPods pods(boolean write, MemberPods.Use use) {
        Pod pod =
                new PodBuilder()
                        .withNewMetadata()
                        .withName("orders-0")
                        .withNamespace("shop")
                        .endMetadata()
                        .withNewSpec()
                        .addNewContainer()
                        .withName("server")
                        .endContainer()
                        .endSpec()
                        .build();
        server.expect().get().withPath(POD).andReturn(200, pod).always();
        var resource = new Ensemble();
        resource.setMetadata(
                new ObjectMetaBuilder().withName("orders").withNamespace("shop").build());
        return new MemberPods(server.createClient(new SharedSerialization()), resource, write, use);
    }

    private void expectExec(String lastArguments, Object... messages) {
        String command =
                "command=%2Fopt%2Fensemble%2Fbin%2Fensemble-server&command=console&command=--config%3D%2Fetc%2Fensemble%2Fzoo.cfg&command=--sha256%3Dabc&command=--minutes%3D10";
        server.expect()
                .get()
                .withPath(
                        POD + "/exec?" + command + lastArguments + "&container=server&stderr=true")
                .andUpgradeToWebSocket()
                .open(messages)
                .done()
                .once();
    }

    @Test
    void permitComesFromACommandInThePodWhoseErrorIsShown() {
        expectExec("", new StatusStreamMessage(0));
        pods(false).permit(MEMBER, "abc");

        expectExec(
                "&command=--write",
                new ErrorStreamMessage("writes are disabled\n"),
                new StatusStreamMessage(1));
        assertEquals(
                "cannot get a permit from orders-0: writes are disabled",
                assertThrows(CommandFailure.class, () -> pods(true).permit(MEMBER, "abc"))
                        .getMessage());
    }

    @ParameterizedTest
    @CsvSource({"LINK, --single-use", "REBALANCE, --rebalance"})
    void permitNamesItsUseUnlessTheMemberRunsAnEarlierRelease(MemberPods.Use use, String option) {
        expectExec("&command=" + option, new StatusStreamMessage(0));
        pods(false, use).permit(MEMBER, "abc");

        expectExec(
                "&command=" + option,
                new ErrorStreamMessage("Unknown option: '" + option + "'\n"),
                new StatusStreamMessage(2));
        expectExec("", new StatusStreamMessage(0));
        pods(false, use).permit(MEMBER, "abc");
    }

    @Test
    void forwardReachesTheAdminPort() throws IOException {
        // Each message starts with its channel, and the first one on each channel carries the port
        // number.
        server.expect()
                .get()
                .withPath(POD + "/portforward?ports=8080")
                .andUpgradeToWebSocket()
                .open("\u000012", "\u000112")
                .expect("\0ping")
                .andEmit("\0pong")
                .always()
                .done()
                .once();
        ConsoleTunnel.Forward forward = pods(false).forward(MEMBER, 0);
        try (Closeable _ = forward.connection();
                var socket = new Socket(InetAddress.ofLiteral("127.0.0.1"), forward.localPort())) {
            socket.getOutputStream().write("ping".getBytes(UTF_8));
            assertEquals("pong", new String(socket.getInputStream().readNBytes(4), UTF_8));
        }
    }
}
