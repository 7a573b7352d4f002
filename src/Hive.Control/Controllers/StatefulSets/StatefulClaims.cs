using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// The claims of a StatefulSet's pods. By default they are kept when the pods are deleted. If the
/// retention policy says otherwise, they get an owner, and the garbage collector deletes them
/// together with it.
/// </summary>
internal static class StatefulClaims
{
    /// <summary>
    /// Creates the missing claims of a pod that is about to be created. Existing ones are reused.
    /// </summary>
    public static void Ensure(IView view, PlanBuilder plan, StatefulSet set, string pod)
    {
        bool goWithSet = set.Spec.PersistentVolumeClaimRetentionPolicy?.WhenDeleted == PersistentVolumeClaimRetentionPolicyType.Delete;
        foreach (var template in StatefulIdentity.ClaimTemplates(set))
        {
            string name = StatefulIdentity.ClaimName(template, pod);
            if (view.Find<PersistentVolumeClaim>(set.Namespace, name) is { } present)
            {
                // An earlier scale-down made the claim belong to a pod that no longer exists.
                var owners = present.Metadata.OwnerReferences.Where(owner => owner.Kind != "Pod").ToArray();
                if (owners.Length < present.Metadata.OwnerReferences.Count)
                {
                    plan.Replace(present, present.Value with { Metadata = present.Metadata with { OwnerReferences = owners } });
                }
                continue;
            }
            var labels = set.Spec.Selector?.MatchLabels ?? StringMap.Empty;
            plan.Create(template with
            {
                Metadata = new ObjectMeta
                {
                    Name = name,
                    Namespace = set.Namespace,
                    Labels = StringMap.FromPairs(template.Metadata.Labels.Concat(labels)),
                    Annotations = template.Metadata.Annotations,
                    OwnerReferences = goWithSet ? [Ownership.By(set)] : [],
                },
                Status = new PersistentVolumeClaimStatus { Phase = PersistentVolumeClaimPhase.Pending },
            });
        }
    }

    /// <summary>
    /// Gives the claims of a pod the owner that the policy asks for: the pod, the set, or none. A claim
    /// with another controller gets none.
    /// </summary>
    /// <param name="leaving">The pod, if scaling down removes it.</param>
    public static void SetOwners(IView view, PlanBuilder plan, StatefulSet set, string pod, Pod? leaving)
    {
        const string Delete = PersistentVolumeClaimRetentionPolicyType.Delete;
        var policy = set.Spec.PersistentVolumeClaimRetentionPolicy;
        OwnerReference? wanted = policy?.WhenDeleted == Delete ? Ownership.By(set) : null;
        // The history takes a claim whose controller is a pod for an ephemeral one, and would not keep it for `hive undelete`.
        if (leaving is not null && policy?.WhenScaled == Delete) wanted = Ownership.By(leaving) with { Controller = null };
        // `hive rollback` saves a claim by removing its owner. So only a new spec, or the deletion of the pod, gives it one.
        bool mayOwn = set.Status.ObservedGeneration < set.Metadata.Generation || leaving is { Metadata.DeletionTimestamp: null };
        foreach (var template in StatefulIdentity.ClaimTemplates(set))
        {
            string name = StatefulIdentity.ClaimName(template, pod);
            if (view.Find<PersistentVolumeClaim>(set.Namespace, name) is not { IsTerminating: false } claim) continue;
            // The plan of the new spec may have been full or refused. A claim that must stay cannot wait for the next spec.
            bool goesWithPod = claim.Metadata.OwnerReferences.Any(owner => (owner.Kind, owner.Name) == ("Pod", pod));
            if (wanted is not null && !mayOwn && !goesWithPod) continue;
            var owners = claim.Metadata.OwnerReferences
                .Where(owner => owner.Uid != set.Metadata.Uid && (owner.Kind, owner.Name) != ("Pod", pod)).ToList();
            if (wanted is not null && !owners.Exists(owner => owner.Controller == true)) owners.Add(wanted);
            if (owners.SequenceEqual(claim.Metadata.OwnerReferences)) continue;
            plan.Replace(claim, claim.Value with { Metadata = claim.Metadata with { OwnerReferences = owners } });
        }
    }

    /// <summary>The names of the pods whose claims belong to the set. Scaling down may have removed these pods.</summary>
    public static IEnumerable<string> PodsOfOwned(IView view, StatefulSet set) =>
        from claim in view.OwnedBy<PersistentVolumeClaim>(set.Metadata.Uid)
        let pod = $"{set.Name}-{claim.Key.Name[(claim.Key.Name.LastIndexOf('-') + 1)..]}"
        where set.Spec.VolumeClaimTemplates.Any(template => StatefulIdentity.ClaimName(template, pod) == claim.Key.Name)
        select pod;
}
