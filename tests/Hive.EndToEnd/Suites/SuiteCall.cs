using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Text.RegularExpressions;
using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Suites;

/// <summary>The words after <c>suite NAME</c>. This is the one parser of all suites.</summary>
internal sealed partial class SuiteCall
{
    private const double UsualShrinkMinutes = 10;

    /// <summary>On a busy machine, a drone may be silent for longer than the default.</summary>
    private const string PatientNodeTimeout = "1m";

    private readonly ParseResult _parsed;

    private SuiteCall(SeededSuite suite, ParseResult parsed, string[] names)
    {
        (Suite, _parsed) = (suite, parsed);
        Seeds = Get(SuiteOptions.Seed) is [_, ..] seeds ? seeds : [suite.UsualSeed];
        if (Seeds.Length > 1 && !suite.TakesSeveralSeeds) throw new FormatException("--seed needs exactly one value");

        PlanName = names is [var only] && suite.Plans.Contains(only) ? only : null;
        HasNamedSteps = PlanName is null && names.Length > 0;
        if (HasNamedSteps) Refuse("named steps", suite.PlanOptions);
        Rounds = HasNamedSteps ? ReadRounds(names) : suite.Plan(this);
        if (Get(SuiteOptions.Round) is { } number) Rounds = Rounds.Skip(number - 1).Take(1);
        if (!Rounds.Any()) throw new FormatException($"there is no round {Get(SuiteOptions.Round)}");

        double? minutes = Get(SuiteOptions.Minutes) ?? (HasNamedSteps ? null : suite.UsualMinutes(this));
        if (minutes == 0) throw new FormatException("--minutes needs a number above 0");
        Limit = minutes is null ? TimeSpan.MaxValue : TimeSpan.FromMinutes(minutes.Value);
        ShrinkLimit = TimeSpan.FromMinutes(Get(SuiteOptions.ShrinkMinutes) ?? (HasNamedSteps ? 0 : UsualShrinkMinutes));
    }

    public SeededSuite Suite { get; }

    public int[] Seeds { get; }

    public int Seed => Seeds[0];

    /// <summary>One of <see cref="SeededSuite.Plans"/>, or null.</summary>
    public string? PlanName { get; }

    public bool HasNamedSteps { get; }

    public bool HasMinutes => Has(SuiteOptions.Minutes);

    public IEnumerable<Round> Rounds { get; }

    /// <summary>No round begins after this time.</summary>
    public TimeSpan Limit { get; }

    /// <summary>No try to shorten a failure begins after this time.</summary>
    public TimeSpan ShrinkLimit { get; }

    public Runtime Runtime => Get(SuiteOptions.Runtime);

    public bool IsPatient => Get(SuiteOptions.Patient);

    /// <summary>The steps from which a seed chooses.</summary>
    public Step[] DrawnSteps => [.. Suite.Steps.Where(step => step.IsDrawn && step.Fits(Runtime))];

    /// <exception cref="FormatException">The message says what is wrong.</exception>
    public static SuiteCall Parse(SeededSuite suite, string[] words)
    {
        var steps = new Argument<string[]>("steps") { Arity = ArgumentArity.ZeroOrMore };
        var command = new Command($"suite-{suite.Name}") { steps };
        foreach (Option option in OptionsOf(suite)) command.Add(option);
        ParseResult parsed = command.Parse(words);

        string[] given = [.. parsed.GetResult(steps)?.Tokens.Select(token => token.Value) ?? []];
        string? unknown = given.FirstOrDefault(word => word.StartsWith('-'));
        if (unknown is not null) throw new FormatException($"{unknown} is not an option of {suite.Name}");
        if (parsed.Errors is [var error, ..]) throw new FormatException(error.Message);
        string[] lists = parsed.GetValue(SuiteOptions.Steps) is { } list ? [.. given, list] : given;
        return new SuiteCall(suite, parsed, [.. lists.SelectMany(one => one.Split(','))]);
    }

    public static IEnumerable<Option> OptionsOf(SeededSuite suite) =>
        [.. SuiteOptions.OfAllSuites, .. suite.PlanOptions, .. suite.Settings];

    public T? Get<T>(Option<T> option) => _parsed.GetValue(option);

    public bool Has(Option option) => _parsed.GetResult(option) is { Implicit: false };

    /// <exception cref="FormatException">The caller has given one of these options.</exception>
    public void Refuse(string what, params Option[] options)
    {
        if (options.FirstOrDefault(Has) is { } given) throw new FormatException($"{given.Name} is not an option of {what}");
    }

    /// <param name="usualNodeTimeout">Null for that of Hive.</param>
    public RackOptions RackOptions(string logs, string? usualNodeTimeout = null)
    {
        string? timeout = Get(SuiteOptions.NodeTimeout) ?? (IsPatient ? PatientNodeTimeout : usualNodeTimeout);
        return new RackOptions(Runtime, Tool.Hive, logs, timeout is null ? [] : [("nodeTimeout", timeout)]);
    }

    /// <summary>The words after the suite's name that play these rounds on the same kind of cluster.</summary>
    public string[] WordsFor(IEnumerable<Round> rounds) =>
    [
        SuiteOptions.Steps.Name, Round.Write(rounds),
        .. Suite.Settings.Where(Has).Select(_parsed.GetResult).OfType<OptionResult>()
            .SelectMany(given => given.Tokens.Select(token => token.Value).Prepend(given.Option.Name)),
    ];

    public string CommandFor(IEnumerable<Round> rounds) => $"./test suite {Suite.Name} {string.Join(' ', WordsFor(rounds))}";

    [GeneratedRegex(@"^(?<name>[^:@]+)(:(?<variant>[^:@]+))?(@(?<seed>[0-9]{1,10}))?$")]
    private static partial Regex MoveText();

    private Round[] ReadRounds(string[] texts)
    {
        int position = 0;
        Round[] rounds = [.. texts.Select(text => new Round([.. text.Split('+').Select(move => ReadMove(move, position++))]))];
        foreach (Round round in rounds.Where(round => round.Moves.Length > 1))
        {
            if (Suite.FindConflict(round) is { } conflict) throw new FormatException($"{round}: {conflict}");
        }
        return rounds;
    }

    private Move ReadMove(string text, int position)
    {
        GroupCollection parts = MoveText().Match(text).Groups;
        Step step = Suite.Steps.FirstOrDefault(one => one.Name == parts["name"].Value)
            ?? throw new FormatException($"there is no step \"{text}\" in {Suite.Name}");
        string[] runtimes = [.. Enum.GetValues<Runtime>().Where(step.Fits).Select(Engines.Name)];
        if (!step.Fits(Runtime)) throw new FormatException($"{step.Name} needs --runtime {string.Join(" or ", runtimes)}");

        string? variant = parts["variant"].Success ? parts["variant"].Value : null;
        bool isKnown = variant is null || Suite.Variants.Contains(variant);
        if (!isKnown) throw new FormatException($"{step.Name} has no variant \"{variant}\" in {Suite.Name}");
        if (!parts["seed"].Success) return new Move(step, Suite.SeedOfNamed(this, position), variant);

        bool isNumber = int.TryParse(parts["seed"].Value, CultureInfo.InvariantCulture, out int seed);
        return isNumber ? new Move(step, seed, variant) : throw new FormatException($"the seed of {text} is too large");
    }
}
