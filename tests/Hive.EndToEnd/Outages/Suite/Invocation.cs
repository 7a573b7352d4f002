using System.Globalization;
using Hive.TestKit;

namespace Hive.EndToEnd.Outages.Suite;

/// <summary>The arguments of <c>./test outages</c>.</summary>
public sealed record Invocation
{
    private const string All = "all", Drawn = "random", Pairs = "pairs", Table = "table";
    private static readonly string[] OfNamed = ["--seconds", "--machine", "--role"], OfDrawn = ["--minutes", "--seed", "--round"];

    public static string Usage => $"""
        usage: ./test outages SITUATION...|all [--seconds N] [--machine 1|2|3|leader] [--role leader|follower|drone]
               ./test outages table [--seconds N] [--role leader|follower|drone]
               ./test outages random|pairs [--minutes N] [--seed N] [--round N]
        All take --runtime process|docker|containerd, and --program FILE to test another hive than this build.

        {string.Join('\n', Situation.All.Select(s => $"  {s.Name,-26}{s.UsualLength.TotalSeconds,3} s  {s.Description}"))}
        """;

    public Runtime Runtime { get; private init; }

    public string Program { get; private init; } = Tool.Hive;

    /// <summary>Null unless the situations are drawn at random.</summary>
    public int? Seed { get; private init; }

    /// <summary>No round begins after this time.</summary>
    public TimeSpan Limit { get; private init; } = TimeSpan.MaxValue;

    /// <summary>Each round, with the arguments that repeat it.</summary>
    public IEnumerable<(Act[] Acts, string Repeat)> Rounds { get; private init; } = [];

    /// <exception cref="FormatException">The message says what is wrong.</exception>
    public static Invocation Parse(string[] words)
    {
        string[] names = [.. words.TakeWhile(word => !word.StartsWith('-'))];
        if (names.Length == 0) throw new FormatException("name a situation");
        string[] known = ["--runtime", "--program", .. names is [Drawn or Pairs] ? OfDrawn : OfNamed];
        var flags = new Dictionary<string, string>();
        foreach (string[] pair in words[names.Length..].Chunk(2))
        {
            if (!known.Contains(pair[0])) throw new FormatException($"{pair[0]} is not an option of \"{string.Join(' ', names)}\"");
            if (pair.Length == 1 || !flags.TryAdd(pair[0], pair[1])) throw new FormatException($"{pair[0]} needs exactly one value");
        }
        string runtime = flags.GetValueOrDefault("--runtime", "process"), program = flags.GetValueOrDefault("--program", Tool.Hive);
        var call = new Invocation
        {
            Runtime = Enum.GetValues<Runtime>().Where(one => Engines.Name(one) == runtime).ToArray() is [var found]
                ? found
                : throw new FormatException($"there is no runtime \"{runtime}\""),
            Program = File.Exists(program) ? Path.GetFullPath(program) : throw new FormatException($"there is no program {program}"),
        };
        string common = $"--runtime {runtime}{(flags.ContainsKey("--program") ? $" --program {call.Program}" : "")}";
        return names is [Drawn or Pairs] ? call.WithDrawn(names[0], flags, common) : call.WithNamed(names, flags, common);
    }

    private Invocation WithDrawn(string name, Dictionary<string, string> flags, string common)
    {
        const int UsualMinutes = 10;
        int seed = Number(flags, "--seed") ?? Random.Shared.Next(1, 1_000_000);
        IEnumerable<int> rounds = Number(flags, "--round") is { } only ? [only] : Enumerable.Range(1, int.MaxValue);
        return this with
        {
            Seed = seed,
            Limit = TimeSpan.FromMinutes(Number(flags, "--minutes") ?? UsualMinutes),
            Rounds = rounds.Select(round =>
                (Plan.Draw(seed, round, Runtime, name == Pairs), $"{name} --seed {seed} --round {round} {common}")),
        };
    }

    private Invocation WithNamed(string[] names, Dictionary<string, string> flags, string common)
    {
        string place = flags.GetValueOrDefault("--machine", $"{Application.DatabaseMachine}");
        int machine = place == "leader" ? Plan.Leader : Number(flags, "--machine", Rack.Size) ?? Application.DatabaseMachine;
        TimeSpan? length = Number(flags, "--seconds") is { } seconds ? TimeSpan.FromSeconds(seconds) : null;
        IEnumerable<Situation> chosen = names is [All] ? Plan.Possible(Runtime) : names is [Table] ? Plan.Faults : names.Select(Find);
        Role[] roles = flags.TryGetValue("--role", out string? named) ? [FindRole(named)] : names is [Table] ? Enum.GetValues<Role>() : [];
        if (roles.Length > 0 && flags.ContainsKey("--machine")) throw new FormatException("a role decides about the machine");
        Act[] acts = roles.Length == 0
            ? [.. chosen.Select(situation => new Act(situation, machine, length ?? situation.UsualLength))]
            : [.. chosen.SelectMany(situation => roles.Select(role => Act.Against(role, situation, length ?? situation.UsualLength)))];
        string Target(Act act) => act.Role is { } role ? $"--role {Roles.Name(role)}" : $"--machine {place}";
        return this with
        {
            Rounds = acts.Select(act =>
                ((Act[])[act], $"{act.Situation.Name} --seconds {act.Length.TotalSeconds} {Target(act)} {common}")),
        };
    }

    private static Role FindRole(string name) => Enum.GetValues<Role>().Where(role => Roles.Name(role) == name).ToArray() is [var found]
        ? found
        : throw new FormatException($"there is no role \"{name}\"");

    private Situation Find(string name) => Plan.Possible(Runtime).FirstOrDefault(situation => situation.Name == name)
        ?? throw new FormatException(Situation.All.Any(situation => situation.Name == name)
            ? $"{name} needs --runtime docker or containerd"
            : $"there is no situation \"{name}\"");

    private static int? Number(Dictionary<string, string> flags, string flag, int most = 1_000_000) =>
        !flags.TryGetValue(flag, out string? text) ? null
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number >= 1 && number <= most ? number
        : throw new FormatException($"{flag} needs a number from 1 to {most}, not \"{text}\"");
}
