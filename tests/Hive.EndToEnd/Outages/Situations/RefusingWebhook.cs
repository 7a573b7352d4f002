using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class RefusingWebhook() : MachineFault(
    "refusing-webhook", "a machine is off while a webhook without a server guards all nodes")
{
    private const string Webhooks = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";

    private const string Guard = """
        {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration", "metadata": {"name": "guard"},
         "webhooks": [{"name": "guard.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "failurePolicy": "Fail",
           "clientConfig": {"service": {"namespace": "default", "name": "guard"}},
           "rules": [{"apiGroups": [""], "apiVersions": ["*"], "operations": ["UPDATE"], "resources": ["nodes", "nodes/status"]}]}]}
        """;

    protected override Task SufferAsync(Scene scene, Func<Task> meanwhile) =>
        scene.Rack.View.WithObjectAsync(Webhooks, Guard, () => scene.SufferAsync(Trouble.PowerOff, meanwhile), scene.Cancellation);
}
