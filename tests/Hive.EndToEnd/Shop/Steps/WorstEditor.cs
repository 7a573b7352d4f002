using System.Text.Json.Nodes;
using Hive.EndToEnd.Neighbours;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Shop.Steps;

/// <summary>A colleague in a confined namespace writes seeded objects with the shop's host, addresses and ports for a minute.</summary>
internal static class WorstEditor
{
    private const string Space = EditorObjects.Namespace;
    private const int SeedsOfRound = 10;
    private static readonly TimeSpan Duration = TimeSpan.FromMinutes(1), RoundEvery = TimeSpan.FromSeconds(6);

    private static int _seed;

    public static async Task RunAsync(Owner owner, Machine machine)
    {
        Rack rack = owner.Rack;
        (await rack.KubectlAsync(null, "create", "namespace", Space)).Must();
        (await owner.TypeAsync("kubeconfig", "--user", "ed", "--role", "edit", "-n", Space, "--confine")).Must();
        await Poll.UntilAsync(async () =>
            await rack.View.GetAsync($"/api/v1/namespaces/{Space}/serviceaccounts/default") is not null, "its account");
        (await WriteAsync(rack, [EditorObjects.Pod(Space, "resident", machine.Node)])).Must();
        (await rack.KubectlAsync(null, "wait", "--for=condition=Ready", "pod/resident", "-n", Space, "--timeout=100s")).Must();
        Surroundings around = await LookAroundAsync(rack, machine);

        using var pace = new PeriodicTimer(RoundEvery);
        string said = "";
        for (TimeSpan end = Period.Now + Duration; Period.Now < end; await pace.WaitForNextTickAsync())
        {
            var items = Enumerable.Range(0, SeedsOfRound).SelectMany(_ => new EditorObjects(++_seed, around).Draw());
            said += (await WriteAsync(rack, items)).All;
        }
        Assert.Contains("is confined", said, StringComparison.Ordinal);
        Assert.Contains(" created", said, StringComparison.Ordinal);

        // The shop must also be able to change beside all that.
        (await owner.RestartAsync("web")).Must();
        (await rack.KubectlAsync(null, "delete", "namespace", Space)).Must();
    }

    private static async Task<Surroundings> LookAroundAsync(Rack rack, Machine machine)
    {
        const string Fields = "jsonpath={.items[*].spec.clusterIP} {.items[*].status.podIP}";
        string ofShop = (await rack.KubectlAsync(null, "get", "services,pods", "-n", Owner.Namespace, "-o", Fields)).Must().Output;
        string[] addresses = [.. rack.Machines.Select(one => Site.Address(one.Number)), .. ofShop.Split(' ').Except(["", "None"])];
        int[] ports = [22, 53, 80, 443, 5432, 8080, 10_250, Rack.ApiPort, Rack.PeerPort, MachinePrograms.SourcePort];
        return new Surroundings(machine.Node, addresses, ports, [Visitor.Host, "*.test", ""], IsDualStack: false);
    }

    private static Task<ToolResult> WriteAsync(Rack rack, IEnumerable<JsonObject> items) =>
        rack.KubectlAsync(
            string.Join('\n', items.Select(item => item.ToJsonString())), "--as", "ed", "create", "--validate=false", "-f", "-");
}
