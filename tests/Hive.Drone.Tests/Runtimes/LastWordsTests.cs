using System.Reflection;
using System.Runtime.CompilerServices;
using Hive.Drone.Runtimes;
using Hive.Drone.Shell;
using Xunit;

namespace Hive.Drone.Tests.Runtimes;

/// <summary>The end of a failed container's log.</summary>
public sealed class LastWordsTests
{
    [Fact]
    public async Task Log_that_does_not_end_gives_what_was_read_so_far()
    {
        IContainerRuntime runtime = DispatchProxy.Create<IContainerRuntime, EndlessLog>();

        string words = await LastWordsReader.ReadAsync(runtime, "c", CancellationToken.None, TimeSpan.FromMilliseconds(200))
            .WaitAsync(Poll.Limit);

        Assert.Equal("out of paper\n", words);
    }

    /// <summary>A runtime that sends one line of a log, and then nothing more.</summary>
    public class EndlessLog : DispatchProxy
    {
        protected override object Invoke(MethodInfo? method, object?[]? arguments) =>
            LinesAsync(arguments!.OfType<CancellationToken>().Single());

        private static async IAsyncEnumerable<LogLine> LinesAsync([EnumeratorCancellation] CancellationToken cancellation)
        {
            yield return new LogLine(default, "stderr", "out of paper"u8.ToArray(), true);
            await Task.Delay(Timeout.Infinite, cancellation);
        }
    }
}
