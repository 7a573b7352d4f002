using Hive.Platform.Programs;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Tests.Loops;

public sealed class ProgramRunnerTests
{
    private static readonly string MoreThanAPipe = new('x', 1 << 20);

    [Fact]
    public async Task Result_has_both_outputs_and_the_exit_code()
    {
        ProgramResult result = await ProgramRunner.RunAsync(Shell("cat; echo no >&2; exit 3") with { Input = MoreThanAPipe }, default);

        Assert.Equal(new ProgramResult(3, MoreThanAPipe, "no\n"), result);
    }

    [Fact]
    public async Task Program_may_end_without_reading_its_input() =>
        Assert.Equal(4, (await ProgramRunner.RunAsync(Shell("exit 4") with { Input = MoreThanAPipe }, default)).ExitCode);

    [Fact]
    public async Task Missing_program_is_a_result()
    {
        ProgramResult result = await ProgramRunner.RunAsync(new ProgramCall("/no/such/program", [], Poll.Limit), default);

        Assert.Equal((null, false), (result.ExitCode, result.HasTimedOut));
        Assert.Contains("/no/such/program", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public Task Infinite_deadline_is_refused() => Assert.ThrowsAsync<InvariantViolation>(
        () => ProgramRunner.RunAsync(Shell("true") with { Deadline = Timeout.InfiniteTimeSpan }, default));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Deadline_and_cancellation_kill_the_children_too(bool isCancelled)
    {
        var clock = new FakeTimeProvider();
        using var stop = new CancellationTokenSource();
        var printed = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        ProgramCall call = Shell("sleep 600 & echo $!; wait") with { Input = MoreThanAPipe, Print = text => printed.TrySetResult(text) };
        Task<ProgramResult> running = ProgramRunner.RunAsync(call, clock, stop.Token);
        string child = $"/proc/{(await printed.Task).Trim()}/cwd";
        Assert.True(Directory.Exists(child));

        if (isCancelled) await stop.CancelAsync();
        else clock.Advance(call.Deadline);

        if (isCancelled) await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        else Assert.True((await running).HasTimedOut);
        await Poll.UntilAsync(() => !Directory.Exists(child), "the child has ended");
    }

    private static ProgramCall Shell(string script) => new("sh", ["-c", script], Poll.Limit);
}
