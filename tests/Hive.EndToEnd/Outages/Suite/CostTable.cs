using System.Globalization;
using Hive.EndToEnd.Outages.Situations;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Suite;

/// <summary>What the API and a command showed while a machine had a fault.</summary>
/// <param name="LastProblem">When the last problem had ended: a missing pod, or one that a sound machine did not reach.</param>
/// <param name="Command">How long <c>hive scale</c> took.</param>
public sealed record Measurement(int Machine, Period During, TimeSpan LastProblem, TimeSpan Command);

/// <summary>What a fault has cost the workloads that do not depend on its machine.</summary>
/// <param name="Whole">The time from the fault's begin until they had all their pods, and no request failed any more.</param>
public sealed record Cost(int FailedRequests, TimeSpan Whole, int LostRows, TimeSpan Command)
{
    public static Cost Of(Measurement measured, IReadOnlyCollection<Harm> harms)
    {
        bool IsIndependent(Harm harm) => harm.Machine != measured.Machine
            && (harm.Kind == HarmKind.FailedPage || harm.Kind == HarmKind.FailedOrder && measured.Machine != Application.DatabaseMachine);
        // A request that had hardly begun when the fault ended may have met the restart that ends some faults.
        TimeSpan last = measured.During.Until - TimeSpan.FromSeconds(1);
        TimeSpan[] failed = [.. harms.Where(IsIndependent).Select(harm => harm.During.From).Where(from => from < last)];
        TimeSpan whole = failed.Append(measured.LastProblem).Max() - measured.During.From;
        return new Cost(failed.Length, whole, harms.Count(harm => harm.Kind == HarmKind.LostRow), measured.Command);
    }
}

/// <summary>The cost of each fault against each role, compared with a power cut in the same role. Pure.</summary>
public sealed class CostTable
{
    public static readonly TimeSpan Allowance = TimeSpan.FromSeconds(10), LongestCommand = TimeSpan.FromSeconds(5);

    private readonly List<(Situation Fault, Role Role, Cost? Cost)> _cells = [];

    /// <param name="cost">Null if the round has not come to its end.</param>
    /// <returns>The promises that this cost breaks.</returns>
    public List<string> Add(Situation fault, Role role, Cost? cost)
    {
        Cost? cut = _cells.Find(cell => cell.Fault is PowerOff && cell.Role == role).Cost;
        _cells.Add((fault, role, cost));
        List<string> broken = [];
        if (cost is null) return broken;
        if (cost.Command > LongestCommand) broken.Add($"a command took {Seconds(cost.Command)} s");
        if (cut is not null && cost.Whole > cut.Whole + Allowance)
        {
            broken.Add($"whole after {Seconds(cost.Whole)} s, and after {Seconds(cut.Whole)} s at a power cut");
        }
        return broken;
    }

    /// <summary>The lines of the table in Markdown. None if it has no cells.</summary>
    public IEnumerable<string> Lines()
    {
        if (_cells.Count == 0) yield break;
        yield return "| fault | role | failed requests | seconds until whole | lost rows | seconds of a command |";
        yield return "|---|---|---|---|---|---|";
        foreach ((Situation fault, Role role, Cost? cost) in _cells)
        {
            string figures = cost is null
                ? "? | failed | ? | ?"
                : $"{cost.FailedRequests} | {Seconds(cost.Whole)} | {cost.LostRows} | {Seconds(cost.Command)}";
            yield return $"| {fault.Name} | {Roles.Name(role)} | {figures} |";
        }
    }

    private static string Seconds(TimeSpan time) => time.TotalSeconds.ToString("0.0", CultureInfo.InvariantCulture);
}
