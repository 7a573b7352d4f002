using Hive.Operations;
using Hive.Terminal;
using Hive.Transfer;

namespace Hive.Commands.Operations;

/// <summary>Prints what is new in each state of one operation.</summary>
internal sealed class OperationPrinter : IDisposable
{
    /// <summary>Most obstacles go within a second.</summary>
    private const int SilentSeconds = 5;

    private readonly HashSet<string> _told = [];
    private int _lines;
    private IProgressLine? _progress;

    public void Show(OperationView view)
    {
        if (view.Lines.Count > _lines || view.Progress is null) Dispose();
        foreach (OperationLine line in view.Lines.Skip(_lines)) Print(line);
        _lines = Math.Max(_lines, view.Lines.Count);

        if (view is { HinderedSeconds: >= SilentSeconds, Reason: { } reason } && _told.Add(reason)) ConsoleReporter.Instance.Warn(reason);
        if (view.Progress is not { } progress) return;
        _progress ??= ConsoleReporter.Instance.Progress(progress.Verb);
        _progress.Tell(progress.Bytes, progress.Remaining);
    }

    /// <summary>Ends the line of progress.</summary>
    public void Dispose()
    {
        _progress?.Dispose();
        _progress = null;
    }

    private void Print(OperationLine line)
    {
        bool isRepeated = !_told.Add(line.Text);
        if (isRepeated && line.Kind == LineKind.Warning) return;
        if (line.Kind == LineKind.Result) ConsoleReporter.Instance.Say(line.Text);
        else if (line.Kind == LineKind.Warning) ConsoleReporter.Instance.Warn(line.Text);
        else ConsoleReporter.Instance.Complain(line.Text);
    }
}
