using System.CommandLine;
using Hive.EndToEnd.Holdings;
using Hive.EndToEnd.Outages.Suite;
using Hive.EndToEnd.Shop;
using Hive.EndToEnd.Suites;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Copies;

internal sealed class CopiesSuite() : SeededSuite("copies", "backups of databases that are being written")
{
    private static readonly Option<int?> Rounds = SuiteOptions.Number("--rounds", "the number of copies: 50, unless there are --minutes");
    private static readonly Option<int?> Scale = SuiteOptions.Number("--scale", "the size of the databases, in steps of 15 MB");

    private static readonly Option<DirectoryInfo> PausesIn =
        new Option<DirectoryInfo>("--pauses-in") { Description = "only measures pauses, with the volumes here" }.AcceptExistingOnly();

    private static readonly CopyStep Restore = new("restore-backup", run => run.RestoreBackupAsync());
    private static readonly CopyStep Kill = new("kill-drone-in-pause", run => run.KillDroneDuringPauseAsync()) { KillsDrone = true };
    private static readonly CopyStep Measure = new("measure-pause", run => run.TellPauseAsync()) { IsDrawn = false };

    public override IReadOnlyList<Step> Steps => [Restore, Kill, Measure];

    public override string[] Programs => [.. ShopBed.Programs, "gcc", "restic"];

    public override Option[] Settings => [SuiteOptions.Runtime, SuiteOptions.NodeTimeout, SuiteOptions.Patient, Scale, PausesIn];

    public override Option[] PlanOptions => [Rounds];

    public override double? UsualMinutes(SuiteCall call) => null;

    public override IEnumerable<Round> Plan(SuiteCall call)
    {
        int count = call.Get(Rounds) ?? (call.HasMinutes ? int.MaxValue : 50);
        if (call.Has(PausesIn)) return Enumerable.Repeat(new Round(new Move(Measure)), count);
        if (call.HasMinutes) return base.Plan(call).Take(count);
        return Enumerable.Repeat(Restore, count).Append(Kill).Select(step => new Round(new Move(step)));
    }

    public override TestBed CreateBed(BedContext context) => new Bed(context);

    /// <summary>Three machines with nothing but the busy databases.</summary>
    private sealed class Bed(BedContext context) : TestBed
    {
        private readonly Rack _rack = new(context.Call.RackOptions(context.Logs), context.Say);
        private DirectoryInfo? _volumes;

        private CopiesRun Run => field ??= new CopiesRun(_rack, context.Say);

        public override async Task StartAsync()
        {
            await _rack.StartAsync(context.Cancellation);
            await Wait.UntilAsync(_rack.View.NodesProblemAsync, context.Cancellation);
            (await _rack.HiveAsync("config", "set", "backupsKept", "1000")).Must();
            _volumes = context.Call.Get(PausesIn)?.CreateSubdirectory($"copies-{Guid.NewGuid():N}");
            await Run.StartAsync(context.Call.Get(Scale) ?? 1, _volumes?.FullName);
            if (context.Call.IsPatient || _volumes is not null) await Run.AllowLongPausesAsync();
        }

        public override async Task<Shortfall[]> PlayAsync(Round round)
        {
            await ((CopyStep)round.Moves.Single().Step).RunAsync(Run);
            return [];
        }

        public override Task TakeCensusAsync() => Census.MustBeCleanAsync(_rack, context.Cancellation);

        public override async ValueTask DisposeAsync()
        {
            await _rack.DisposeAsync();
            Run.Dispose();
            _volumes?.Delete(recursive: true);
        }
    }
}
