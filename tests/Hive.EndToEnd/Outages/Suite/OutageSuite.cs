using System.CommandLine;
using Hive.EndToEnd.Suites;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Suite;

internal sealed class OutageSuite() : SeededSuite("outages", "an application under load while queens, machines and networks fail")
{
    private const string Each = "all", Table = "table", Drawn = "random", Pairs = "pairs", LeaderMachine = "leader";

    private static readonly Option<int?> Seconds = SuiteOptions.Number("--seconds", "how long a named situation lasts");
    private static readonly Option<string> Place = new("--machine") { Description = "the machine that it hits: 1, 2, 3 or leader" };
    private static readonly Option<Role> HitRole = SuiteOptions.Choice<Role>("--role", "in place of --machine");
    private static readonly Option<string> Program = SuiteOptions.Program("--program", "another hive than this build");

    private readonly CostTable _table = new();

    static OutageSuite() => Place.Validators.Add(result =>
    {
        string? given = result.Tokens is [var token] ? token.Value : null;
        bool isKnown = given is null or LeaderMachine || Enumerable.Range(1, Rack.Size).Any(number => given == $"{number}");
        if (!isKnown) result.AddError($"--machine needs a number from 1 to {Rack.Size} or \"{LeaderMachine}\", not \"{given}\"");
        if (result.GetResult(HitRole) is not null) result.AddError("a role decides about the machine");
    });

    public override IReadOnlyList<Step> Steps => OutageStep.All;

    public override string[] Programs => ["/bin/busybox", "nft"];

    public override Option[] Settings => [SuiteOptions.Runtime, SuiteOptions.NodeTimeout, Program, Seconds, Place, HitRole];

    public override string[] Plans => [Each, Table, Drawn, Pairs];

    /// <summary>The roles that a situation can hit.</summary>
    public override string[] Variants => [.. Enum.GetValues<Role>().Select(Roles.Name)];

    public override int UsualSeed => Random.Shared.Next(1, 1_000_000);

    /// <summary>A move with a seed draws its machine, length and delay. One without has the usual ones. Options replace both.</summary>
    public static Act[] ActsOf(SuiteCall call, Round round) => [.. round.Moves.Select((move, place) =>
    {
        Situation situation = ((OutageStep)move.Step).Situation;
        Act act = move.Seed is { } seed
            ? Suite.Plan.Cast(situation, seed, isFirst: place == 0)
            : new Act(situation, Application.DatabaseMachine, situation.UsualLength);
        if (call.Get(Seconds) is { } seconds) act = act with { Length = TimeSpan.FromSeconds(seconds) };
        if (call.Get(Place) is { } machine) act = act with { Machine = machine == LeaderMachine ? Suite.Plan.Leader : machine[0] - '0' };
        Role? role = move.Variant is { } name ? Enum.Parse<Role>(name, ignoreCase: true) : call.Has(HitRole) ? call.Get(HitRole) : null;
        return role is null ? act : Act.Against(role.Value, situation, act.Length);
    })];

    public override double? UsualMinutes(SuiteCall call) => call.PlanName is Each or Table ? null : base.UsualMinutes(call);

    public override IEnumerable<Round> Plan(SuiteCall call)
    {
        string plan = call.PlanName ?? Drawn;
        Option[] meaningless = plan switch
        {
            Each => [SuiteOptions.Seed],
            Table => [SuiteOptions.Seed, Place],
            _ => [Seconds, Place, HitRole],
        };
        call.Refuse($"\"{plan}\"", meaningless);

        string?[] roles = call.Has(HitRole) ? [null] : [.. Enum.GetValues<Role>().Select(Roles.Name)];
        return plan switch
        {
            Each => call.DrawnSteps.Select(step => new Round(new Move(step))),
            Table => Suite.Plan.Faults.SelectMany(step => roles.Select(role => new Round(new Move(step, Variant: role)))),
            _ => Enumerable.Range(1, int.MaxValue).Select(round => Suite.Plan.Draw(call.Seed, round, call.Runtime, isPair: plan == Pairs)),
        };
    }

    public override int? SeedOfNamed(SuiteCall call, int position) => call.Has(SuiteOptions.Seed) ? base.SeedOfNamed(call, position) : null;

    public override string? FindConflict(Round round)
    {
        if (round.Moves.Any(move => move.Variant is not null)) return "a situation with a role runs only alone";
        Move? lone = round.Moves.FirstOrDefault(move => !((OutageStep)move.Step).Situation.MayBeCombined);
        return lone is null ? null : $"{lone.Step.Name} runs only alone";
    }

    public override TestBed CreateBed(BedContext context) => new Bed(context, _table);

    public override IEnumerable<string> Summary() => _table.Lines();

    private sealed class Bed(BedContext context, CostTable table) : TestBed
    {
        private readonly Rounds _cluster = new(OptionsOf(context.Call, context.Logs), context.Say);

        public override Task StartAsync() => _cluster.StartAsync(context.Cancellation);

        public override async Task<Shortfall[]> PlayAsync(Round round)
        {
            Act[] acts = ActsOf(context.Call, round);
            context.Say(string.Join<Act>(" + ", acts));
            string[] broken = await _cluster.RunAsync(acts, context.Cancellation);
            if (acts is [{ Situation: MachineFault fault, Role: { } role }])
            {
                broken = [.. broken, .. table.Add(fault, role, _cluster.LastCost)];
            }
            return broken.Length == 0 ? [] : throw new InvalidOperationException(string.Join('\n', broken));
        }

        public override Task TakeCensusAsync() => _cluster.TakeCensusAsync(context.Cancellation);

        public override ValueTask DisposeAsync() => _cluster.DisposeAsync();

        private static RackOptions OptionsOf(SuiteCall call, string logs)
        {
            // Random rounds have no end, and may draw any situation.
            bool isEndless = !call.HasNamedSteps && call.PlanName is not (Each or Table);
            static bool SlowsSyncs(Move move) => move.Step is OutageStep { Situation: Situations.AllDisksSlow };
            return call.RackOptions(logs) with
            {
                Program = call.Get(Program) ?? Tool.Hive,
                CanSlowSyncs = isEndless || call.Rounds.Any(round => round.Moves.Any(SlowsSyncs)),
            };
        }
    }
}
