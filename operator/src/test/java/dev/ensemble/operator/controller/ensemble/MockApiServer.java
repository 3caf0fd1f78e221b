package dev.ensemble.operator.controller.ensemble;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;

import java.util.List;
import java.util.concurrent.TimeUnit;

/// Gives each test its own mock API server, which stores objects and runs no controllers.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
public abstract class MockApiServer {
    protected static final String NAMESPACE = "shop";
    protected static final String NAME = "orders";

    protected final KubernetesMockServer server = ApplyingDispatcher.startServer();
    protected final KubernetesClient client = server.createClient(new SharedSerialization());
    protected final EnsembleFixture fixture = new EnsembleFixture(client);

    @AfterEach
    protected void stopServer() {
        client.close();
        server.destroy();
    }

    protected <T extends HasMetadata> Resource<T> object(Class<T> kind, String name) {
        return client.resources(kind).inNamespace(NAMESPACE).withName(name);
    }

    protected <T extends HasMetadata> List<T> list(Class<T> kind) {
        return client.resources(kind).inNamespace(NAMESPACE).list().getItems();
    }

    /// Creates or replaces an object.
    ///
    /// @param yaml its fields, except for name and namespace
    protected <T extends HasMetadata> T store(Class<T> kind, String name, String yaml) {
        T object = parse(kind, yaml);
        if (object.getMetadata() == null) {
            object.setMetadata(new ObjectMeta());
        }
        return client.resource(named(object, name)).createOr(each -> each.update());
    }

    protected static <T> T parse(Class<T> type, String yaml) {
        return SharedSerialization.SHARED.unmarshal("---\n" + yaml, type);
    }

    protected static <T extends HasMetadata> T named(T object, String name) {
        object.getMetadata().setName(name);
        object.getMetadata().setNamespace(NAMESPACE);
        return object;
    }

    /// Denies all reads of this path.
    protected void forbid(String path) {
        var denied = new StatusBuilder().withCode(403).withMessage("may not").build();
        server.expect().get().withPath(path).andReturn(403, denied).always();
    }
}
