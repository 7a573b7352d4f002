using Hive.Client.Kubernetes;
using Hive.EndToEnd.Suites;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Troubles.Breaking;

/// <summary>The <see cref="Trial"/> of the move's seed.</summary>
internal sealed record TrialStep(string Name, bool StartsBroken) : MixableStep(Name)
{
    private static readonly Pace MixedPace = Pace.Patient with { Report = TimeSpan.FromMinutes(1), Tolerance = TimeSpan.FromMinutes(1) };

    public override bool MayFailOrders => false;

    /// <summary>The application's image consists of the machine's own files.</summary>
    public override bool Fits(Runtime runtime) => runtime == Runtime.Process;

    /// <summary>A few changes may stay unnamed, so one trial alone cannot fail for that.</summary>
    public override async Task MixAsync(Turn turn)
    {
        using KubernetesClient client = turn.Rack.Connect();
        var cluster = new ClusterAccess(turn.Rack.Site, client, turn.Rack.Profile);
        Pace pace = MixedPace with { StartsBroken = StartsBroken };
        Trial trial = (await Trials.RunAsync(cluster, [turn.Seed], atOnce: 1, pace, turn.Say, turn.Cancellation)).Single();
        Assert.True(trial.Misses.Keys.All(miss => miss == Miss.Unnamed), $"{trial}");
        await RemoveAsync(turn);
    }

    protected override Task HealAsync(Turn turn) => RemoveAsync(turn);

    private static async Task RemoveAsync(Turn turn)
    {
        string space = $"{Application.NamespaceOf(turn.Seed)["metadata"]!["name"]}";
        (await turn.Rack.KubectlAsync(null, "delete", "namespace", space, "--ignore-not-found")).Must();
    }
}
