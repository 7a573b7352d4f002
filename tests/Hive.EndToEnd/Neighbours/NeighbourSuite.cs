using System.CommandLine;
using Hive.EndToEnd.Holdings;
using Hive.EndToEnd.Suites;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Neighbours;

internal sealed class NeighbourSuite() : SeededSuite("neighbours", "seeded objects of one namespace, beside another")
{
    private static readonly Option<int?> Count = SuiteOptions.Number("--seeds", "the number of seeds: 100, unless there are --minutes");
    private static readonly Option<int?> Together = SuiteOptions.Number("--together", "the number of seeds in one round: 1");
    private static readonly Option<int?> Patience = SuiteOptions.Number("--patience", "the seconds in which a change must hold: 30");

    private static readonly NeighbourStep Objects = new("objects", (run, seeds) => run.PlayAsync(seeds));

    /// <summary>Its receiver and its broken pods stay.</summary>
    private static readonly AlertStep Alert = new() { UsesUpCluster = true };

    public override IReadOnlyList<Step> Steps => [Objects, Alert];

    public override string[] Programs => ["nft"];

    public override Option[] Settings => [Patience];

    public override Option[] PlanOptions => [Count, Together];

    public override double? UsualMinutes(SuiteCall call) => null;

    public override IEnumerable<Round> Plan(SuiteCall call) =>
        Enumerable.Range(call.Seed, call.Get(Count) ?? (call.HasMinutes ? int.MaxValue - call.Seed : 100))
            .Select(seed => new Move(Objects, seed)).Chunk(call.Get(Together) ?? 1).Select(moves => new Round(moves))
            .Append(new Round(new Move(Alert, call.Seed)));

    public override string? FindConflict(Round round) =>
        round.Moves.All(move => move.Step == Objects) ? null : $"only the seeds of {Objects.Name} overlap";

    public override TestBed CreateBed(BedContext context) =>
        new Bed(TimeSpan.FromSeconds(context.Call.Get(Patience) ?? 30), context.Cancellation);

    private sealed record AlertStep() : Step("alert");

    /// <summary>One machine with both address families.</summary>
    private sealed class Bed(TimeSpan patience, CancellationToken cancellation) : TestBed
    {
        private Site? _site;
        private SiteCluster _cluster = null!;
        private NeighbourRun? _run;

        public override async Task StartAsync()
        {
            _site = await Site.StartAsync(isDualStack: true, machines: 1);
            _cluster = await _site.StartClusterAsync(Site.Address(1));
            _run = NeighbourRun.On(_site, _cluster, patience);
            await _run.StartAsync();
        }

        public override async Task<Shortfall[]> PlayAsync(Round round)
        {
            int[] seeds = [.. round.Moves.Select(move => move.Seed!.Value)];
            await (round.Moves[0].Step is NeighbourStep step ? step.RunAsync(_run!, seeds) : _run!.CheckAlertAsync());
            return [];
        }

        public override Task TakeCensusAsync() => Census.MustBeCleanAsync(_cluster.Client, NodeHoldings.Of(_cluster), cancellation);

        public override async ValueTask DisposeAsync()
        {
            if (_run is not null) await _run.DisposeAsync();
            if (_site is not null) await _site.DisposeAsync();
        }
    }
}
