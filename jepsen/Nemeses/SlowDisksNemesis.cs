using Hive.Jepsen.Members;

namespace Hive.Jepsen.Nemeses;

/// <summary>Delays each sync of all members, evenly or at random. Half of the faults also kill a member.</summary>
public sealed class SlowDisksNemesis : INemesis
{
    private static readonly (int Shortest, int Longest)[] Milliseconds =
        [(150, 150), (500, 500), (1000, 1000), (3000, 3000), (100, 1000), (300, 8000)];

    public string Name => "slow-disks";

    public MemberNeeds Needs => MemberNeeds.SlowSyncs;

    public bool NeedsRecovery => true;

    public double LongestSeconds => 12;

    public async Task<Fault> BeginAsync(FaultContext context)
    {
        (int shortest, int longest) = Milliseconds[context.Random.Next(Milliseconds.Length)];
        int[] killed = context.Random.Next(2) == 0 ? [context.Victim] : [];
        context.Cluster.Syncs.Set(shortest, longest);
        await context.Cluster.HoldDownAsync(killed);
        string death = killed.Length > 0 ? $", and {FaultContext.Names(killed)} killed" : "";
        return new Fault($"all syncs take {shortest} to {longest} ms{death}", () =>
        {
            context.Cluster.Syncs.End();
            context.Cluster.LetGo(killed);
            return Task.CompletedTask;
        });
    }
}
