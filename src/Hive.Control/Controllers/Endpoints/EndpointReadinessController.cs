using Hive.Admission;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Keeps the readiness of existing endpoints current where a webhook or a policy can refuse or delay
/// <see cref="EndpointSliceController"/>. It adds and removes no endpoint. It also makes endpoints ready
/// again, because the webhook's own pod may be on a node that has returned.
/// </summary>
public sealed class EndpointReadinessController : IController
{
    public string Name => "endpoint-readiness-controller";

    public Priority Priority => Priority.User;

    public IReadOnlyList<Watch> Watches =>
    [
        .. new EndpointSliceController().Watches.Select(watch => watch.Resource == Resources.Services ? watch : OnlyIfJudged(watch)),
        new(Resources.Of<ValidatingWebhookConfiguration>(), WakeAll),
        new(Resources.Of<MutatingWebhookConfiguration>(), WakeAll),
        new(Resources.Of<MutatingAdmissionPolicy>(), WakeAll),
        new(Resources.Of<MutatingAdmissionPolicyBinding>(), WakeAll),
        new(Resources.Of<ValidatingAdmissionPolicy>(), WakeAll),
        new(Resources.Of<ValidatingAdmissionPolicyBinding>(), WakeAll),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<Service>(key) is not { IsTerminating: false } service) return Plan.Nothing;
        var cluster = new ViewReader(view, []);
        if (!ServiceTargets.IsManaged(service.Value) || !ControllerWrites.AreJudged(cluster)) return Plan.Nothing;
        Stored<EndpointSlice>[] slices = [.. EndpointSliceController.SlicesOf(view, key).Where(slice => IsJudged(slice.Value, cluster))];
        if (slices.Length == 0) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name) { IsFact = true };
        var targets = ServiceTargets.Of(view, service.Value).ToLookup(target => target.Pod.Uid, StringComparer.Ordinal);
        foreach (var slice in slices.TakeWhile(_ => !plan.IsFull))
        {
            Endpoint[] endpoints = [.. slice.Value.Endpoints.Select(endpoint => Current(endpoint, slice.Value.AddressType, targets))];
            if (endpoints.SequenceEqual(slice.Value.Endpoints)) continue;
            plan.Replace(slice, slice.Value with { Endpoints = endpoints }, specChanged: true);
        }
        return plan.Build();
    }

    private static Endpoint Current(Endpoint endpoint, string family, ILookup<string, ServiceTarget> targets)
    {
        if (endpoint.TargetRef is not { } pod) return endpoint;
        ServiceTarget? target = targets[pod.Uid].FirstOrDefault(found => endpoint.Addresses.Contains(found.AddressIn(family)));
        return endpoint with
        {
            Conditions = new EndpointConditions
            {
                Ready = target?.Ready ?? false,
                Serving = target?.Serving ?? false,
                Terminating = target?.Terminating ?? false,
            },
        };
    }

    private static bool IsJudged(EndpointSlice slice, ViewReader cluster) =>
        ControllerWrites.IsJudged(new ControllerWrite(slice, slice, ControllerWriter.Shared), cluster);

    private static Watch OnlyIfJudged(Watch watch) => watch with
    {
        Wake = (in change, view, wake) =>
        {
            if (ControllerWrites.AreJudged(new ViewReader(view, []))) watch.Wake?.Invoke(change, view, wake);
        },
    };

    private static void WakeAll(in Change change, IView view, IWakeList wake)
    {
        foreach (var service in view.All<Service>()) wake.Add(service.Key);
    }
}
