namespace Hive.Scenarios;

/// <summary>What Kubernetes showed during one scenario.</summary>
internal sealed record Recording(string Digest, List<Observation> Observations);

/// <summary>
/// The recordings in a folder, with one file for each topic. A file begins with the usual facts of each
/// kind. A new subject is written as its changes to these, and any other as its changes to the step before.
/// </summary>
internal sealed class Recordings(string folder)
{
    private const string Gone = " gone";

    private readonly Dictionary<string, Dictionary<string, Recording>> _topics = [];

    public static Recordings OfWritten() => new(Path.Combine(Scenario.Folder, "recordings"));

    /// <summary>Returns null if the scenario was not recorded, or has changed since.</summary>
    public Recording? Find(Scenario scenario) =>
        Topic(scenario.Topic).GetValueOrDefault(scenario.Name) is { } found && found.Digest == scenario.Digest ? found : null;

    /// <summary>Stores new recordings. Their files lose the recordings of scenarios that no longer exist.</summary>
    public void Save(IReadOnlyDictionary<Scenario, Recording> recorded, Scenario[] all)
    {
        Directory.CreateDirectory(folder);
        foreach ((Scenario scenario, Recording recording) in recorded) Topic(scenario.Topic)[scenario.Name] = recording;
        foreach (string topic in recorded.Keys.Select(scenario => scenario.Topic).Distinct())
        {
            File.WriteAllLines(FileOf(topic), Print([.. all.Where(scenario => scenario.Topic == topic && Find(scenario) is not null)]));
        }
    }

    private static string KindOf(string subject) => subject.Split(' ')[0];

    private string FileOf(string topic) => Path.Combine(folder, $"{topic}.txt");

    private Dictionary<string, Recording> Topic(string topic) => _topics.GetValueOrDefault(topic)
        ?? (_topics[topic] = File.Exists(FileOf(topic)) ? Parse(File.ReadLines(FileOf(topic))) : []);

    private static Dictionary<string, Recording> Parse(IEnumerable<string> lines)
    {
        var recordings = new Dictionary<string, Recording>();
        Dictionary<string, HashSet<string>> usual = [], subjects = usual;
        List<Observation> steps = [];
        HashSet<string> facts = [];
        foreach (string line in lines.Where(line => line.Length > 0))
        {
            if (line[0] == '+') facts.Add(line[1..]);
            else if (line[0] == '-') facts.Remove(line[1..]);
            else if (line.Split(' ') is ["#", var name, var digest])
            {
                (steps, subjects) = ([], []);
                recordings[name] = new Recording(digest, steps);
            }
            else if (line.Split(' ') is ["##", var label])
            {
                subjects = new(subjects);
                steps.Add(new Observation(label, subjects));
            }
            else if (line.EndsWith(Gone, StringComparison.Ordinal)) subjects.Remove(line[..^Gone.Length]);
            else subjects[line] = facts = [.. subjects.GetValueOrDefault(line) ?? usual.GetValueOrDefault(KindOf(line)) ?? []];
        }
        return recordings;
    }

    private List<string> Print(Scenario[] scenarios)
    {
        Dictionary<string, HashSet<string>> usual = scenarios
            .SelectMany(scenario => Find(scenario)!.Observations.SelectMany(step => step.Subjects).DistinctBy(subject => subject.Key))
            .GroupBy(subject => KindOf(subject.Key), subject => subject.Value)
            .ToDictionary(kind => kind.Key, kind => Majority([.. kind]));
        List<string> lines = Changes([], usual, []);
        foreach (Scenario scenario in scenarios)
        {
            lines.AddRange("", $"# {scenario.Name} {scenario.Digest}");
            Dictionary<string, HashSet<string>> before = [];
            foreach (Observation step in Find(scenario)!.Observations)
            {
                lines.AddRange([$"## {step.Label}", .. Changes(before, step.Subjects, usual)]);
                before = step.Subjects;
            }
        }
        return lines;
    }

    private static HashSet<string> Majority(HashSet<string>[] sets) =>
        [.. sets.SelectMany(facts => facts).CountBy(fact => fact).Where(fact => fact.Value * 2 > sets.Length).Select(fact => fact.Key)];

    private static List<string> Changes(
        Dictionary<string, HashSet<string>> before, Dictionary<string, HashSet<string>> after, Dictionary<string, HashSet<string>> usual)
    {
        List<string> lines = [.. before.Keys.Except(after.Keys).Order(StringComparer.Ordinal).Select(subject => subject + Gone)];
        foreach ((string subject, HashSet<string> facts) in after.OrderBy(subject => subject.Key, StringComparer.Ordinal))
        {
            if (before.TryGetValue(subject, out HashSet<string>? old) && old.SetEquals(facts)) continue;
            old ??= usual.GetValueOrDefault(KindOf(subject)) ?? [];
            string[] changes = [.. old.Except(facts).Select(fact => $"-{fact}"), .. facts.Except(old).Select(fact => $"+{fact}")];
            lines.AddRange([subject, .. changes.OrderBy(change => change[1..], StringComparer.Ordinal)]);
        }
        return lines;
    }
}
