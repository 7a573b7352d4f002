using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.Peers.Programs;

public sealed class VaultTests : Workbench
{
    [Fact]
    public async Task Vault_logs_a_pod_in_and_hands_out_a_service_account_until_its_lease_ends()
    {
        await StartShellAsync();
        string address = $"127.0.0.1:{FreePorts.Take(1)[0]}";
        (Variables["VAULT_ADDR"], Variables["VAULT_TOKEN"]) = ($"http://{address}", "root");
        Start("vault", $"vault server -dev -dev-root-token-id=root -dev-listen-address={address}");
        await Poll.UntilAsync(() => Cluster.Printed("vault").Contains("Root Token", StringComparison.Ordinal), "Vault serves");
        await RunAsync("kubectl create serviceaccount vault");
        await RunAsync("kubectl create clusterrolebinding vault --clusterrole=cluster-admin --serviceaccount=default:vault");
        string own = await RunAsync("kubectl create token vault"), api = Cluster.Api(Cluster.Queens[0]).GetLeftPart(UriPartial.Authority);
        string cluster = $"kubernetes_host={api} kubernetes_ca_cert=@{Cluster.Pki}/ca.crt disable_local_ca_jwt=true";

        await RunAsync("vault auth enable kubernetes");
        await RunAsync($"vault write auth/kubernetes/config {cluster} token_reviewer_jwt={own}");
        await RunAsync("vault write auth/kubernetes/role/shell bound_service_account_names=default "
            + "bound_service_account_namespaces=default audience=https://kubernetes.default.svc.cluster.local");
        string ofPod = await RunAsync("kubectl exec shell-0 -- cat /var/run/secrets/kubernetes.io/serviceaccount/token");
        string login = $"vault write auth/kubernetes/login role=shell jwt={ofPod}";
        Assert.Contains("token_meta_service_account_name", await RunAsync(login), StringComparison.Ordinal);
        await RunAsync("kubectl delete pod shell-0");
        (await TryAsync(login)).MustFail("permission denied");

        await RunAsync("vault secrets enable kubernetes");
        await RunAsync($"vault write kubernetes/config {cluster} service_account_jwt={own}");
        await RunAsync("vault write kubernetes/roles/reader allowed_kubernetes_namespaces=default kubernetes_role_name=view "
            + "kubernetes_role_type=ClusterRole");
        JsonNode lease = JsonNode.Parse(await RunAsync("vault write -format=json kubernetes/creds/reader kubernetes_namespace=default"))!;
        string reader = $"kubectl --kubeconfig=/dev/null --server={api} --certificate-authority={Cluster.Pki}/ca.crt "
            + $"--token={lease["data"]!["service_account_token"]}";
        Assert.Equal("statefulset.apps/shell", await RunAsync($"{reader} get statefulsets -o name"));
        (await TryAsync($"{reader} get secrets")).MustFail("Forbidden");
        await RunAsync($"vault lease revoke -sync {lease["lease_id"]}");
        (await TryAsync($"{reader} get statefulsets")).MustFail("logged in");
    }
}
