using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Network.Sharing;

/// <summary>Gives each object that lacks rules on this node one event.</summary>
internal sealed class RefusalReporter(NetworkEvents events)
{
    private HashSet<(RuleOwner Owner, RuleRefusal Reason)> _told = [];

    /// <summary>Returns the refusals for the node's report. The namespaces take turns in it.</summary>
    public RefusedRule[] Report(IEnumerable<RefusedRule> all)
    {
        RefusedRule[] shown = [.. NodeSight.Share(all.DistinctBy(KeyOf), one => one.Owner.Namespace, NodeSight.MostItems)];
        foreach ((RuleOwner owner, RuleRefusal reason, string text) in shown.Where(one => !_told.Contains(KeyOf(one))))
        {
            var about = new ObjectReference
            {
                ApiVersion = owner.Kind == nameof(NetworkPolicy) ? "networking.k8s.io/v1" : "v1",
                Kind = owner.Kind,
                Namespace = owner.Namespace,
                Name = owner.Name,
                Uid = owner.Uid,
            };
            events.Warn($"{reason}", $"The node lacks network rules for it, because {text}", about);
        }
        _told = [.. shown.Select(KeyOf)];
        return shown;
    }

    private static (RuleOwner, RuleRefusal) KeyOf(RefusedRule one) => (one.Owner, one.Reason);
}
