using Hive.Jepsen.Members;

namespace Hive.Jepsen.Nemeses;

/// <summary>
/// Restarts each member in an orderly way, one after another. Continues only when the previous
/// member serves again.
/// </summary>
public sealed class RollingRestartNemesis : INemesis
{
    public string Name => "rolling-restart";

    public MemberNeeds Needs => MemberNeeds.None;

    public bool NeedsRecovery => false;

    public async Task<Fault> BeginAsync(FaultContext context)
    {
        for (int i = 0; i < context.Cluster.Size; i++)
        {
            int member = (context.Victim + i) % context.Cluster.Size;
            await context.Cluster.HoldDownGentlyAsync(member);
            context.Cluster.LetGo([member]);
            await context.Cluster.TryUntilServingAsync(member, context.Duration);
        }
        return new Fault($"rolling restart from {Cluster.Name(context.Victim)} on", () => Task.CompletedTask);
    }
}
