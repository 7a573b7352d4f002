using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Suite;

/// <summary>One answer of <c>why</c>.</summary>
/// <param name="Machines">Those that its diagnoses name. Null if no queen has answered, or none with a majority.</param>
public sealed partial record Testimony(TimeSpan Time, int[]? Machines, string Text = "")
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    /// <summary>Failures that end sooner may be over before any time-out of Hive has passed. A longer gap separates two outages.</summary>
    public static readonly TimeSpan Blip = TimeSpan.FromSeconds(10);

    /// <param name="round">From the round's begin to the answer.</param>
    public static Testimony Of(Period round, JsonNode? report)
    {
        TimeSpan time = round.Until;
        if ((bool?)report?["majority"] != true) return new(time, null, "no majority");
        JsonNode[] found = [.. report!["diagnoses"]!.AsArray().OfType<JsonNode>().Where(one => !IsOfEarlierRound(one, round))];
        // The witness of a broken path is not its fault.
        IEnumerable<string> accusations = found.Select(one => $"{one["cause"]}".Split("these nodes")[^1]);
        return new(time, [.. accusations.SelectMany(text => Member().Matches(text)).Select(name => name.Value[^1] - '0').Distinct()],
            string.Join(", ", found.Select(one => $"{one["rule"]} {one["object"]!["name"]}").DefaultIfEmpty("no trouble")));
    }

    /// <summary>Checks that <c>why</c> has named a machine with a fault, within the deadline of each failed request.</summary>
    /// <returns>A line for each outage, and whether it breaks that promise.</returns>
    public static IEnumerable<(bool IsBroken, string Text)> Judge(
        IEnumerable<Harm> harms, IReadOnlyList<Fault> faults, IReadOnlyList<Testimony> answers)
    {
        Testimony[] right = [.. answers.Where(answer => answer.IsRight(faults))];
        foreach (List<TimeSpan> outage in Outages(harms))
        {
            TimeSpan begin = outage[0], length = outage[^1] - begin;
            Testimony? Near(TimeSpan failure) => right.FirstOrDefault(one => (one.Time - failure).Duration() <= Deadline);
            string head = $"requests failed for {length.TotalSeconds:0} s";
            if (outage.TrueForAll(failure => Near(failure) is not null))
            {
                yield return (false, $"{head}; after {(Near(begin)!.Time - begin).TotalSeconds:0} s, why said: {Near(begin)!.Text}");
                continue;
            }
            IEnumerable<string> said = answers.Where(one => one.Time >= begin).Select(one => one.Text).Distinct();
            yield return (length >= Blip, $"{head}, and why did not name the machine in time; it said: {string.Join("; ", said)}");
        }
    }

    /// <summary>"No majority" is right only if most machines have a fault.</summary>
    private bool IsRight(IReadOnlyList<Fault> faults)
    {
        Fault[] begun = [.. faults.Where(fault => fault.During.From <= Time)];
        if (Machines is not null) return begun.Any(fault => Machines.Contains(fault.Machine));
        return begun.Where(fault => Time <= fault.During.Until + Deadline).DistinctBy(fault => fault.Machine).Count() > Rack.Size / 2;
    }

    /// <summary>A node is named for a while after its return, which proves nothing about the next fault.</summary>
    private static bool IsOfEarlierRound(JsonNode diagnosis, Period round) =>
        $"{diagnosis["summary"]}".Split(' ') is ["back", "for", var number, var unit]
        && (unit != "s" || int.Parse(number, CultureInfo.InvariantCulture) > (round.Until - round.From).TotalSeconds);

    private static List<List<TimeSpan>> Outages(IEnumerable<Harm> harms)
    {
        List<List<TimeSpan>> outages = [];
        IEnumerable<Harm> requests = harms.Where(harm => harm.Kind is HarmKind.FailedPage or HarmKind.FailedOrder);
        foreach (TimeSpan failure in requests.Select(harm => harm.During.From).Order())
        {
            if (outages.Count == 0 || failure - outages[^1][^1] > Blip) outages.Add([]);
            outages[^1].Add(failure);
        }
        return outages;
    }

    [GeneratedRegex(@"\b(drone|queen)-\d\b")]
    private static partial Regex Member();
}
