using FsCheck;
using FsCheck.Fluent;
using Xunit;

namespace Hive.EndToEnd.Suites;

/// <summary>The shrinker, and the run of a suite whose cluster is only a list of steps.</summary>
public sealed class ShrinkingTests
{
    [Fact]
    public void Failure_shrinks_to_exactly_the_moves_that_cause_it()
    {
        Gen<(Round[] Rounds, Move[] Causes)> failures =
            from length in Gen.Choose(1, 40)
            from sizes in Gen.Choose(1, 3).ArrayOf(length)
            let rounds = sizes.Select((size, at) => new Round([.. Enumerable.Range(3 * at, size).Select(MoveOf)])).ToArray()
            from earlier in Gen.Elements(rounds.SelectMany(round => round.Moves)).ArrayOf(2)
            from last in Gen.Elements(rounds[^1].Moves)
            select (rounds, earlier.Append(last).Distinct().OrderBy(move => move.Seed).ToArray());

        Prop.ForAll(failures.ToArbitrary(), failure =>
        {
            (Round[] shortest, _) = Shrink(failure.Rounds, failure.Causes);

            Assert.Equal(failure.Causes, shortest.SelectMany(round => round.Moves));
        }).Check(Config.QuickThrowOnFailure.WithReplay(1, 3));
    }

    [Fact]
    public void Failure_of_the_last_step_alone_takes_one_try()
    {
        Round[] rounds = [.. Enumerable.Range(1, 60).Select(seed => new Round(MoveOf(seed)))];

        (Round[] shortest, int tries) = Shrink(rounds, rounds[^1].Moves);

        Assert.Equal(("any@60", 1), (Round.Write(shortest), tries));
    }

    [Fact]
    public void Failure_that_does_not_repeat_keeps_its_whole_sequence()
    {
        Round[] rounds = [new(MoveOf(1)), new(MoveOf(2), MoveOf(3))];

        Assert.Equal(rounds, Shrink(rounds, [MoveOf(4)]).Shortest);
    }

    [Fact]
    public async Task Run_prints_the_short_command_of_a_failure_and_goes_on_with_a_new_cluster()
    {
        SuiteRun run = await RunAsync("--steps rest,crack,rest,rest+load,load,rest --shrink-minutes 5");

        Assert.Equal("./test suite plank --steps crack@2,load@5", Assert.Single(run.Failures).Command);
        Assert.Equal(5, run.Passed);
    }

    [Fact]
    public async Task Shorter_sequence_with_another_failure_does_not_replace_the_first_one()
    {
        SuiteRun run = await RunAsync("--steps rest,crack,jump --shrink-minutes 5");

        Assert.Equal("./test suite plank --steps crack@2,jump@3", Assert.Single(run.Failures).Command);
    }

    [Fact]
    public async Task Two_failures_of_one_helper_are_told_apart_by_their_callers()
    {
        SuiteRun run = await RunAsync("--steps rest,crack,saw --shrink-minutes 5");

        Assert.Equal("./test suite plank --steps crack@2,saw@3", Assert.Single(run.Failures).Command);
    }

    [Fact]
    public async Task Step_that_fails_without_a_fault_fails_again_after_its_healing()
    {
        var turn = new Turn(Shop: null!, Seed: 1, IsAlone: false, _ => { }, CancellationToken.None);

        await Assert.ThrowsAsync<InvalidOperationException>(() => new RottenStep().RepeatAloneAsync(turn, () => Task.CompletedTask));
    }

    [Fact]
    public async Task Named_steps_after_the_end_of_the_time_count_as_skipped()
    {
        SuiteRun run = await RunAsync("--steps rest,rest+load,load --minutes 0.000000001");

        Assert.Equal((1, 3), (run.Passed, run.Skipped));
    }

    [Fact]
    public async Task Shortfall_fails_the_run_and_keeps_the_cluster()
    {
        SuiteRun run = await RunAsync("--steps crack,creak,load");

        Assert.Equal(
            ["./test suite plank --steps creak@2", "./test suite plank --steps crack@1,creak@2,load@3"],
            run.Failures.Select(failure => failure.Command));
    }

    [Fact]
    public async Task Step_that_uses_up_its_cluster_is_followed_by_a_new_one()
    {
        SuiteRun run = await RunAsync("--steps crack,burn,load");

        Assert.Equal((3, 0), (run.Passed, run.Failures.Count));
    }

    private static Move MoveOf(int seed) => new(new PlankStep("any"), seed);

    private static (Round[] Shortest, int Tries) Shrink(Round[] rounds, Move[] causes)
    {
        var shrinker = new Shrinker(rounds);
        int tries = 0;
        for (; shrinker.Candidate is { } candidate; tries++)
        {
            shrinker.Report(hasFailed: !causes.Except(candidate.SelectMany(round => round.Moves)).Any());
        }
        return (shrinker.Shortest, tries);
    }

    private static async Task<SuiteRun> RunAsync(string words)
    {
        var run = new SuiteRun(SuiteCall.Parse(new PlankSuite(), words.Split(' ')), "unused", _ => { }, CancellationToken.None);
        await run.RunAsync();
        return run;
    }

    private sealed record PlankStep(string Name) : Step(Name);

    private sealed record RottenStep() : MixableStep("rotten")
    {
        public override bool MayFailOrders => false;

        public override Task MixAsync(Turn turn) => throw new InvalidOperationException("the plank is rotten");

        protected override Task HealAsync(Turn turn) => Task.CompletedTask;
    }

    /// <summary>A whole suite. Its plank breaks if it gets a load after a crack.</summary>
    private sealed class PlankSuite() : SeededSuite("plank", "")
    {
        public override IReadOnlyList<Step> Steps { get; } =
        [
            new PlankStep("rest"), new PlankStep("crack"), new PlankStep("load"), new PlankStep("creak"), new PlankStep("jump"),
            new PlankStep("saw"), new PlankStep("burn") { UsesUpCluster = true },
        ];

        public override string[] Programs => [];

        public override bool NeedsRoot => false;

        public override string? FindConflict(Round round) => null;

        public override TestBed CreateBed(BedContext context) => new Plank();
    }

    private sealed class Plank : TestBed
    {
        private bool _isCracked;

        public override Task StartAsync() => Task.CompletedTask;

        public override Task<Shortfall[]> PlayAsync(Round round)
        {
            _isCracked |= round.Moves.Any(move => move.Step.Name == "crack");
            Assert.False(_isCracked && round.Moves.Any(move => move.Step.Name == "load"), "the plank breaks");
            bool jumps = round.Moves.Any(move => move.Step.Name == "jump");
            Assert.False(jumps && _isCracked, "the plank splits");
            if (jumps) throw new TimeoutException("the plank does not stop swinging");
            bool saws = round.Moves.Any(move => move.Step.Name == "saw");
            if (saws && _isCracked) Refuse("the plank is cracked");
            if (saws) Refuse("the saw is blunt");
            IEnumerable<Move> creaks = round.Moves.Where(move => move.Step.Name == "creak");
            return Task.FromResult<Shortfall[]>([.. creaks.Select(move => new Shortfall(move, "the plank creaks"))]);
        }

        public override Task TakeCensusAsync() => Task.CompletedTask;

        public override ValueTask DisposeAsync() => ValueTask.CompletedTask;

        private static void Refuse(string reason) => throw new InvalidOperationException(reason);
    }
}
