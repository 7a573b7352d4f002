using System.Globalization;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// The history that an autoscaler needs: recommendations of the last hour and changes of the last
/// half hour. Stored in a record of its own, so that a new leader can continue with it.
/// An unchanged recommendation is not written again.
/// </summary>
public sealed class ScalingHistory
{
    /// <summary>Earlier releases stored the history in this annotation of the autoscaler.</summary>
    public const string Annotation = "autoscaling.hive.io/history";

    /// <summary>Maximum stabilization window of an autoscaler.</summary>
    private const int RecommendationSeconds = 3600;

    /// <summary>Maximum period of a scaling policy.</summary>
    private const int ChangeSeconds = 1800;

    /// <summary>
    /// Each recommendation was valid until its time. The last one is still valid, and was confirmed
    /// by the last check.
    /// </summary>
    private readonly List<(Time Until, int Replicas)> _recommendations = [];
    private readonly List<(Time At, int Change)> _changes = [];

    private ScalingHistory()
    {
    }

    /// <summary>
    /// Reads an autoscaler's history. If there is none, the current number of replicas counts as
    /// recommended.
    /// </summary>
    /// <param name="record">The text under <see cref="KeyOf"/>. It may belong to a deleted autoscaler with the same name.</param>
    public static ScalingHistory Of(HorizontalPodAutoscaler autoscaler, int current, Time now, string? record = null)
    {
        string text = record?.Split(' ', 2) is [var uid, var entries] && uid == autoscaler.Metadata.Uid
            ? entries
            : autoscaler.Metadata.Annotations.Get(Annotation) ?? "";
        var history = new ScalingHistory();
        foreach (string entry in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            string[] parts = entry.Split(['=', '+', '-'], 2);
            if (parts.Length < 2 || !long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out long second)) continue;
            if (!int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out int number)) continue;
            // A clock that was ahead wrote this entry. It would hold back the autoscaler until its time has come.
            if (Timers.IsFromWrongClock(new Time(second), now)) continue;
            char kind = entry[parts[0].Length];
            if (kind == '=') history._recommendations.Add((new Time(second), number));
            else history._changes.Add((new Time(second), kind == '+' ? number : -number));
        }
        if (history._recommendations.Count == 0) history._recommendations.Add((now, current));
        return history;
    }

    internal static ObjectKey KeyOf(in ObjectKey autoscaler) =>
        new(Resources.ScalingHistories, "", $"{autoscaler.Namespace}/{autoscaler.Name}");

    /// <summary>Recommendations that were valid at any time during the last seconds.</summary>
    public IEnumerable<int> Recommended(int seconds, Time now)
    {
        for (int i = 0; i < _recommendations.Count; i++)
        {
            var until = i < _recommendations.Count - 1 ? _recommendations[i].Until : now.AddSeconds(-AutoscalerController.PeriodSeconds);
            if (until > now.AddSeconds(-seconds)) yield return _recommendations[i].Replicas;
        }
    }

    /// <summary>Number of replicas added during the last seconds.</summary>
    public int Added(int seconds, Time now) => _changes.Where(change => change.Change > 0 && change.At > now.AddSeconds(-seconds))
        .Sum(change => change.Change);

    /// <summary>Number of replicas removed during the last seconds.</summary>
    public int Removed(int seconds, Time now) => -_changes.Where(change => change.Change < 0 && change.At > now.AddSeconds(-seconds))
        .Sum(change => change.Change);

    public void Recommend(int replicas, Time now)
    {
        if (_recommendations[^1].Replicas == replicas) return;
        _recommendations[^1] = (now, _recommendations[^1].Replicas);
        _recommendations.Add((now, replicas));
        _recommendations.RemoveAll(old => old.Until < now.AddSeconds(-RecommendationSeconds));
    }

    public void Change(int replicas, Time now)
    {
        _changes.Add((now, replicas));
        _changes.RemoveAll(old => old.At < now.AddSeconds(-ChangeSeconds));
    }

    /// <summary>
    /// The stored text: <c>SECOND=RECOMMENDED</c>, <c>SECOND+ADDED</c> and
    /// <c>SECOND-REMOVED</c>.
    /// </summary>
    public override string ToString() => string.Join(' ',
        _recommendations.Select(entry => string.Create(CultureInfo.InvariantCulture, $"{entry.Until.UnixSeconds}={entry.Replicas}"))
            .Concat(_changes.Select(entry => string.Create(CultureInfo.InvariantCulture,
                $"{entry.At.UnixSeconds}{(entry.Change < 0 ? "-" : "+")}{Math.Abs(entry.Change)}"))));
}
