using Hive.Control.Scheduling;

namespace Hive.Diagnoses;

/// <summary>
/// Asks the scheduler's filters why no node takes a pod. They read the whole cluster. If the caller
/// lacks the rights or the budget for that, the verdict in the pod's condition counts.
/// </summary>
internal sealed class SchedulerVerdicts(ClusterView cluster)
{
    /// <summary>Maximum number of questions in one namespace. Each may look at all nodes and pods.</summary>
    private const int MostQuestions = 10;

    /// <summary>The filters take at most one of this many parts of the budget that is left.</summary>
    private const int BudgetParts = 4;

    private readonly Dictionary<string, int> _questions = [];
    private PlacementSurvey? _survey;
    private bool _isRead;
    private long _objects;

    public static bool IsOfHive(PodSpec spec) => spec.SchedulerName is "" or "default-scheduler";

    /// <param name="recorded">The message of the pod's condition. Replicas with the same one share an answer.</param>
    public PlacementObstacles Of(PodCase pod, string recorded)
    {
        string owner = OwnerFacts.ControllerOf(pod.Pod)?.Uid ?? pod.Pod.Metadata.Uid;
        var alike = (owner, Workload.VersionOf(pod.Pod), recorded);
        return pod.Space.Once("obstacles", alike, () => Ask(pod.Pod) ?? FilterSummary.Read(recorded, pod.Pod.Spec));
    }

    private PlacementObstacles? Ask(Pod pod)
    {
        // In a plan, the scheduler has just run on this very state.
        if (cluster.IsPlan || !IsOfHive(pod.Spec)) return null;
        int asked = _questions.GetValueOrDefault(pod.Namespace);
        if (asked == MostQuestions) return null;
        _questions[pod.Namespace] = asked + 1;
        if (!_isRead) ReadCluster();
        long steps = _objects * (Cost.OfPlacing(pod.Spec) + Cost.OfNeighbours(pod.Spec) + pod.Spec.Volumes.Count);
        if (_survey is null || steps > cluster.Budget.StepsLeft / BudgetParts / MostQuestions) return null;
        cluster.Budget.Spend(steps);
        return _survey.FindObstacles(pod);
    }

    private void ReadCluster()
    {
        _isRead = true;
        if (!PlacementSurvey.Kinds.All(kind => cluster.MayList(kind, ""))) return;
        _survey = cluster.Attempt(cluster.Budget.StepsLeft / BudgetParts, 0, () =>
        {
            HiveObject[] objects = [.. PlacementSurvey.Kinds.SelectMany(ReadAll)];
            _objects = objects.Length + objects.OfType<Pod>().Sum(pod => Cost.OfNeighbours(pod.Spec));
            return PlacementSurvey.Of(objects);
        }, out _);
    }

    private IEnumerable<HiveObject> ReadAll(KindDefinition kind)
    {
        // The other rules need the pods too, so these are decoded once.
        if (kind == KindOf<Pod>.Definition) return cluster.Namespaces().SelectMany(space => space.All<Pod>());
        return kind.Namespaced ? cluster.Namespaces().SelectMany(space => cluster.Scan(kind, space.Name)) : cluster.Scan(kind, "");
    }
}
