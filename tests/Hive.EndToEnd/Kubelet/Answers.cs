namespace Hive.EndToEnd.Kubelet;

/// <summary>The lines that one node gave for each case, by the case's key.</summary>
internal sealed record Answers(IReadOnlyDictionary<string, string[]> Lines)
{
    private const string Heading = "== ";

    /// <summary>The file with a kubelet's answers for the written pods.</summary>
    public static string Recording => PodCase.PathOf("answers.txt");

    public static Answers Read(string file)
    {
        string text = File.Exists(file) ? File.ReadAllText(file) : "";
        var sections = $"\n{text}".Split($"\n{Heading}").Skip(1).Select(section => section.TrimEnd().Split('\n'));
        return new Answers(sections.ToDictionary(lines => lines[0], lines => lines[1..]));
    }

    public void Write(string file, IEnumerable<PodCase> cases)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllLines(file, cases.Where(Has).SelectMany(subject => Lines[subject.Key].Prepend(Heading + subject.Key)));
    }

    public bool Has(PodCase subject) => Lines.ContainsKey(subject.Key);

    public Answers With(Answers newer) => new(newer.Lines.UnionBy(Lines, pair => pair.Key).ToDictionary());

    /// <summary>Returns a test of whether lines agree with these answers.</summary>
    public Func<string[], bool> TestOf(PodCase subject)
    {
        string[] rejected = [];
        return lines =>
        {
            if (lines.SequenceEqual(rejected)) return false;
            rejected = lines;
            return Compare(subject, lines).Length == 0;
        };
    }

    /// <summary>Describes each case in which a drone differs from these answers. Empty if there is none.</summary>
    public string Compare(IEnumerable<PodCase> cases, Answers drone) => string.Concat(
        from subject in cases
        let differences = Compare(subject, drone.Lines[subject.Key])
        where differences.Length > 0
        select $"{Heading}{subject}\n{string.Join('\n', differences)}\n");

    private string[] Compare(PodCase subject, string[] drone)
    {
        string[] expected = DeliberateDifferences.Remove(subject.Name, Lines[subject.Key]);
        string[] seen = DeliberateDifferences.Remove(subject.Name, drone);
        return [.. expected.Except(seen).Select(line => $"kubelet {line}"), .. seen.Except(expected).Select(line => $"drone   {line}")];
    }
}
