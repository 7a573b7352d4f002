using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Context;
using Hive.Upgrades;

namespace Hive.Commands.Upgrading;

/// <summary>The command's calls to the queens. Each may safely happen twice.</summary>
internal sealed class UpgradeClient(KubernetesClient client, CancellationToken cancellation)
{
    public const string Route = "/hive/v1/upgrade";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public async Task<UpgradeView> ReadAsync() => ViewOf(await client.GetAsync(Route, cancellation));

    public async Task<UpgradeView> PlanAsync(UpgradeWish wish) => ViewOf(
        await client.ReplaceAsync(Route, JsonSerializer.SerializeToNode(wish, UpgradeJson.Default.UpgradeWish)!.AsObject(), cancellation));

    public async Task<UpgradeView> StepAsync(UpgradeRecord record, string step, string note = "") =>
        ViewOf(await SendAsync(record, step, note, cancellation));

    /// <summary>Returns null while no queen can answer, as during the restart of the only one.</summary>
    public async Task<UpgradeView?> AdvanceAsync(UpgradeRecord record)
    {
        ApiAnswer answer = await SendAsync(record, "advance", "", cancellation);
        return answer.Code is 0 or 429 or >= 500 ? null : ViewOf(answer);
    }

    /// <summary>Also works after Ctrl-C. A plan that cannot be withdrawn expires.</summary>
    public Task WithdrawAsync(UpgradeRecord record) => SendAsync(record, "stop", "its plan was withdrawn", CancellationToken.None);

    private Task<ApiAnswer> SendAsync(UpgradeRecord record, string step, string note, CancellationToken until) => client.RepeatAsync(
        $"{Route}?attempt={record.Attempt}&step={step}&note={Uri.EscapeDataString(note)}", new JsonObject(), Patience, until);

    private static UpgradeView ViewOf(ApiAnswer answer) => answer switch
    {
        { Ok: true, Body: { } body } => body.Deserialize(UpgradeJson.Default.UpgradeView)!,
        { Code: 404 } => throw new UpgradeException("a queen has a release without `hive upgrade`. Make a backup, and run the new "
            + "`./hive install` or `apt install ./hive_*.deb` on one machine after the other, each time until `hive status` is well"),
        _ => throw new UpgradeException(answer.Message),
    };
}
