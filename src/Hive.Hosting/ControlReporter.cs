using System.Collections.Concurrent;
using Hive.Control;
using Hive.Objects;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>
/// Logs the state of this queen's control plane: when it starts and stops making decisions, and
/// each exception of a controller or the scheduler, which is a bug.
/// </summary>
internal sealed class ControlReporter(ILogger log) : IControlObserver, IMetricsSource
{
    private const string Failures = "hive_control_failures_total";
    private readonly ConcurrentDictionary<string, long> _failures = new(StringComparer.Ordinal);
    private volatile bool _decides;
    private volatile IReadOnlyList<IMetricsSource> _figures = [];

    public void Measured(IReadOnlyList<IMetricsSource> figures) => _figures = figures;

    public void ScopeOpened(Term term, Revision at)
    {
        _decides = true;
        log.ControlStarted(term.Value, at.Value);
    }

    public void ScopeEnded(Term term)
    {
        _decides = false;
        log.ControlEnded(term.Value);
    }

    public void ReconcileFailed(string controller, ObjectKey key, Exception failure)
    {
        _failures.AddOrUpdate(controller, 1, (_, before) => before + 1);
        log.ReconcileFailed(failure, controller, key.Resource, key.Namespace, key.Name);
    }

    public void Write(MetricsText text)
    {
        text.Gauge("hive_control_active", "Whether the controllers and the scheduler run on this member.", _decides ? 1 : 0);
        text.Family(Failures, "counter", "Exceptions thrown by controllers and the scheduler. Each is a bug: the log has the stack trace.");
        foreach ((string controller, long count) in _failures.ToArray().OrderBy(entry => entry.Key, StringComparer.Ordinal))
        {
            text.Sample(Failures, $"controller={MetricsText.Quoted(controller)}", count);
        }
        foreach (IMetricsSource source in _figures) source.Write(text);
    }
}
