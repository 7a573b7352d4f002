using Hive.TestKit;
using Xunit;

namespace Hive.Peers.Programs;

public sealed class TofuTests : Workbench
{
    [Fact]
    public async Task OpenTofu_creates_changes_and_destroys_and_sees_no_drift_by_the_controllers()
    {
        Variables["KUBE_CONFIG_PATH"] = Cluster.Kubeconfig;
        await RunAsync($"tofu init -plugin-dir={Installed}/plugins");
        foreach (int least in new[] { 2, 3 })
        {
            await RunAsync($"tofu apply -no-color -auto-approve -var least={least}");
            await Cluster.Client.UntilAsync(
                "/apis/apps/v1/namespaces/shop/deployments/web", web => (int?)web["status"]?["readyReplicas"] == least, "it is scaled");

            // The exit code is 2 if the plan has a change.
            await RunAsync($"tofu plan -no-color -detailed-exitcode -var least={least}");
        }
        await RunAsync("tofu destroy -no-color -auto-approve -var least=3");

        Assert.Equal(404, (await Cluster.Client.GetAsync("/api/v1/namespaces/shop", default)).Code);
    }
}
