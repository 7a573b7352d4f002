using Hive.Transfer;

namespace Hive.Terminal;

/// <summary>Prints results on standard output, and all else on standard error.</summary>
internal sealed class ConsoleReporter : IReporter
{
    public static readonly ConsoleReporter Instance = new();

    public void Say(string line) => Console.WriteLine(line);

    public void Warn(string line) => Console.Error.WriteLine($"Warning: {line}");

    public void Complain(string line) => Console.Error.WriteLine($"hive: {line}");

    public IProgressLine Progress(string done) => new ProgressLine(done);
}
