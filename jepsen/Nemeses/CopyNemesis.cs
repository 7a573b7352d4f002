using Hive.Jepsen.Members;

namespace Hive.Jepsen.Nemeses;

/// <summary>
/// Starts a copy of a member at another address. A minority of the real members restarts beside it,
/// cut off from the others. If the copy had a vote, both sides would have a majority.
/// </summary>
public sealed class CopyNemesis : INemesis
{
    /// <summary>The time in which the side of the copy could elect a leader.</summary>
    private static readonly TimeSpan ElectionTime = TimeSpan.FromSeconds(4);

    public string Name => "copy";

    public MemberNeeds Needs => MemberNeeds.Namespaces;

    public bool NeedsRecovery => true;

    /// <summary>A leader may give the vote to the copy while the original is off, and the copy is deleted afterwards.</summary>
    public bool TakesState => true;

    public async Task<Fault> BeginAsync(FaultContext context)
    {
        Cluster cluster = context.Cluster;
        int[] others = [.. Enumerable.Range(0, cluster.Size).Where(member => member != context.Victim)];
        context.Random.Shuffle(others);
        int[] companions = others[..(cluster.Size / 2)];
        int[] rest = [.. Enumerable.Range(0, cluster.Size).Except(companions)];

        int[] stopped = [context.Victim, .. companions];
        await cluster.HoldDownAsync(stopped);
        Hosted copy = await cluster.CopyAsync(context.Victim, host: companions[0]);
        IEnumerable<(int, int)> links = companions.SelectMany(one => rest.SelectMany(other => new[] { (one, other), (other, one) }));
        await context.Network.CutAsync(context.Name, links);
        copy.Start();
        cluster.LetGo(stopped);
        await cluster.TryUntilListeningAsync(companions[0]);
        await cluster.TryUntilServingAsync(companions[0], ElectionTime);

        string what = $"a copy of {Cluster.Name(context.Victim)} runs apart with {FaultContext.Names(companions)}";
        return new Fault(what, async () =>
        {
            await copy.HoldDownAsync();
            await context.Network.HealAsync(context.Name);
        });
    }
}
