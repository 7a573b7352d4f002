using System.Globalization;
using Hive.Configuration;
using Hive.Hosting;
using Hive.Terminal;
using Hive.TestKit;
using Microsoft.Extensions.Logging;

namespace Hive.Releases.Samples;

/// <summary>
/// Runs commands and the queen on a sample. The managed build runs in the test's process, because each
/// new process would compile it again. The native executable runs as a process.
/// </summary>
internal static class SampleHost
{
    public static async Task<ToolResult> RunAsync(string[] words)
    {
        if (!TestRun.IsHiveBesideTests) return await Tool.RunAsync(Tool.Hive, words);
        using var printed = new StringWriter(CultureInfo.InvariantCulture);
        using var console = new Redirection(printed);
        int exitCode = await HiveCommandLine.RunAsync(words);
        return new ToolResult(exitCode, printed.ToString(), "");
    }

    /// <summary>Starts the queen, and runs the checks when it serves.</summary>
    public static async Task WithQueenAsync(TestCluster cluster, Func<QueenClient, Task> check)
    {
        if (TestRun.IsHiveBesideTests)
        {
            await WithQueenInProcessAsync(cluster, check);
            return;
        }
        cluster.Start(Sample.Queen);
        await cluster.UntilServingAsync(Sample.Queen);
        using var queen = new QueenClient(cluster, Sample.Queen);
        await check(queen);
    }

    private static async Task WithQueenInProcessAsync(TestCluster cluster, Func<QueenClient, Task> check)
    {
        string data = Path.Combine(cluster.Folder, Sample.Queen);
        await using var log = new StreamWriter(data + ".log");
        using var console = new Redirection(log);
        using ILoggerFactory loggers = Logs.Create(LogLevel.Information, Logs.Text);
        ClusterFile file = ClusterFileReader.Load(Path.Combine(cluster.Folder, "cluster.json"), line => Console.Error.WriteLine(line));
        await using QueenHost host = await QueenHost.StartAsync(file, file.FindQueen(Sample.Queen), data, loggers, CancellationToken.None);
        using var queen = new QueenClient(cluster, Sample.Queen);
        await queen.UntilAsync("/healthz", health => $"{health}".Contains("\"READY\"", StringComparison.Ordinal), "the queen serves");
        await check(queen);
        if (host.Failure.IsCompleted) throw new InvalidOperationException("the queen has failed", await host.Failure);
    }

    /// <summary>Sends both streams of the console to a writer until it is disposed.</summary>
    private sealed class Redirection : IDisposable
    {
        private readonly TextWriter _output = Console.Out, _error = Console.Error;

        public Redirection(TextWriter to)
        {
            Console.SetOut(to);
            Console.SetError(Console.Out);
            PrintableWriter.Install();
        }

        public void Dispose()
        {
            Console.SetOut(_output);
            Console.SetError(_error);
        }
    }
}
