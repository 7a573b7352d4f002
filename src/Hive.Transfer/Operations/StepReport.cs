using Hive.Operations;

namespace Hive.Transfer.Operations;

/// <summary>Collects what a running step tells, from any thread.</summary>
internal sealed class StepReport : IReporter
{
    private readonly Lock _gate = new();
    private readonly List<OperationLine> _lines = [];
    private volatile StepProgress? _progress;

    public IReadOnlyList<OperationLine> Lines
    {
        get
        {
            lock (_gate) return [.. _lines];
        }
    }

    public StepProgress? Progress => _progress;

    public void Say(string line) => Add(LineKind.Result, line);

    public void Warn(string line) => Add(LineKind.Warning, line);

    public void Complain(string line) => Add(LineKind.Error, line);

    IProgressLine IReporter.Progress(string done) => new Counter(this, done);

    private void Add(LineKind kind, string text)
    {
        lock (_gate) _lines.Add(new OperationLine(kind, text));
    }

    private sealed class Counter(StepReport report, string verb) : IProgressLine
    {
        public void Tell(long bytes, long remaining) => report._progress = new StepProgress(verb, bytes, remaining);

        public void Dispose() => report._progress = null;
    }
}
