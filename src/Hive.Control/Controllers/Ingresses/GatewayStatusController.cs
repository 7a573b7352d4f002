using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Writes the status of Hive's GatewayClasses, of their Gateways, and of the HTTPRoutes that name these.
/// They share one key, because a Gateway counts its routes.
/// </summary>
public sealed class GatewayStatusController : IController
{
    private static readonly string Classes = GatewayApi.Qualified(GatewayApi.Classes), Routes = GatewayApi.Qualified(GatewayApi.Routes);
    private static readonly ObjectKey Together = new(Classes, "", "");

    public string Name => "gateway-status-controller";

    public Priority Priority => Priority.User;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Fixed(Classes, Together),
        Watch.Fixed(Resources.Of<CustomResourceDefinition>(), Together),
        .. GatewayApi.Followed.Select(plural => new Watch(GatewayApi.Qualified(plural), WakeIfUsed)),
        new(Resources.Namespaces, WakeIfUsed),
        new(Resources.Queens, WakeIfUsed),
        new(Resources.Services, WakeIfUsed),
        new(Resources.Of<Secret>(), WakeIfUsed),
        new(Resources.Nodes, static (in change, view, wake) =>
        {
            if (IngressStatusController.ChangesAddresses(change)) WakeIfUsed(change, view, wake);
        }),
    ];

    public void Begin(IView view, IWakeList wake) => wake.Add(Together);

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        var plan = new PlanBuilder(view, now, Name) { IsDivisible = true };
        foreach ((string plural, CustomObject value, JsonObject status) in Statuses(view, plan.Time))
        {
            if (JsonNode.DeepEquals(value["status"], status)) continue;
            if (view.Find(new ObjectKey(GatewayApi.Qualified(plural), value.Namespace, value.Name)) is not { } stored) continue;
            if (!plan.HasRoomOrLooksAgain()) break;
            JsonObject content = value.Content.DeepClone().AsObject();
            content["status"] = status;
            plan.Replace(stored, value with { Content = content }, subresource: "status");
        }
        return plan.Build();
    }

    private static IEnumerable<(string Plural, CustomObject Value, JsonObject Status)> Statuses(IView view, Time now)
    {
        var gateways = new GatewayDecisions(view);
        GatewaySource source = gateways.SourceFor(IngressServiceController.StateOf(view));
        ServedRoute[] routes = [.. source.RoutesIn("")];
        var statuses = new GatewayStatuses(view, routes, now);
        foreach (CustomObject one in gateways.Scan(GatewayApi.Classes, "").Where(GatewayApi.IsHiveClass))
        {
            yield return (GatewayApi.Classes, one, statuses.OfClass(one));
        }
        foreach (ServedGateway one in source.GatewaysIn("")) yield return (GatewayApi.Gateways, one.Source, statuses.OfGateway(one));
        foreach (ServedRoute one in routes) yield return (GatewayApi.Routes, one.Source, statuses.OfRoute(one));

        HashSet<string> served = [.. routes.Select(one => one.Source.Metadata.Uid)];
        var others = view.AllOf(Routes).Where(one => !served.Contains(one.Uid)).Select(one => one.Object).OfType<CustomObject>();
        foreach (CustomObject former in others.Where(GatewayStatuses.HasOwnParent))
        {
            yield return (GatewayApi.Routes, former, statuses.OfRoute(new ServedRoute(former, [], [], [])));
        }
    }

    private static void WakeIfUsed(in Change change, IView view, IWakeList wake)
    {
        if (change.Key == IngressServiceController.Only || IngressServiceController.StateOf(view).GatewayClasses.Count > 0)
        {
            wake.Add(Together);
        }
    }
}
