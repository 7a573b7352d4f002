using Hive.Objects.Contracts;

namespace Hive.Diagnoses;

/// <summary>The symptom that the calls of an Ingress keep failing, as drones have counted them.</summary>
internal static class FailingRouteRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        bool isCut = space.All<Ingress>().Count > 0 && space.Cluster.Sights.MayLackRoutes(space);
        if (isCut) space.Cluster.Examination.OmitUnreported("the calls of further routes");
        foreach (var reports in space.Cluster.Sights.RoutesIn(space))
        {
            (ReceivedSight From, FailingRoute Route)[] seen = [.. reports.Where(one => Counts(space, one.Route))];
            if (seen.Length == 0) continue;
            FailingRoute worst = seen.MaxBy(one => (one.Route.Kind != CallFailure.Rejected, one.Route.Failed)).Route;
            DateTimeOffset began = seen.Min(BeginOf);
            // The routes of an earlier namespace of this name belong to its owner.
            if (space.Cluster.CreationOf(space) > Time.From(began)) continue;
            (string cause, string remedy) = Explain(space, worst);
            string routes = Words.List(seen.Select(one => one.Route.Route).Distinct().Select(route => Words.Quote(route)));
            // A trouble of the Service does not explain a missing route.
            bool isGone = worst.Kind is CallFailure.NoRoute or CallFailure.PortClosed;
            bool isOfOneService = !isGone && worst.Service.Length > 0 && seen.All(one => one.Route.Service == worst.Service);
            bool isOfProgram = worst.Kind is CallFailure.ServerError or CallFailure.NoAnswer;
            var finding = new Finding("route-fails", cause, remedy)
            {
                IsSymptom = true,
                Began = began,
                Blame = _ => Blame.Nobody.With(isOfProgram ? BrokenAddresses.Behind(space, worst.Service) : []),
                Root = isOfOneService ? ClusterView.NameOf<Service>(space.Name, worst.Service) : null,
                // An expired login or a deleted item also turns a call that has worked into 4xx.
                NeedsChange = worst is { Kind: CallFailure.Rejected, HasWorked: true },
                // The callers may be at fault.
                Severity = worst is { Kind: CallFailure.Rejected, HasWorked: false } ? Severity.Warning : Severity.Failure,
                Evidence = [.. seen.Where(one => one.Route.Calls > 0).GroupBy(one => (one.Route.Route, one.Route.Code))
                    .Take(DiagnosisLimits.Names).Select(same => Describe(space, [.. same]))],
            };
            ObjectName ingress = ClusterView.NameOf<Ingress>(space.Name, reports.Key);
            space.Cluster.FailedCalls.Add(new(ingress, seen.Sum(one => one.Route.Failed), seen.Sum(one => one.Route.Calls)));
            yield return new Trouble(ingress, $"calls of {routes} fail for {Words.Span(space.Cluster.Now - began)}", finding);
        }
    }

    private static DateTimeOffset BeginOf((ReceivedSight From, FailingRoute Route) one) => one.From.At.AddSeconds(-one.Route.Seconds);

    private static bool Counts(NamespaceView space, FailingRoute route) => route.Kind switch
    {
        // If the Service went too, the application was removed on purpose.
        CallFailure.PortClosed => !space.Lacks<Service>(route.Service),
        CallFailure.NoBackend when HasJustBecomeReady(space, route.Service) => false,
        CallFailure.NoBackend or CallFailure.Refused when !route.HasWorked => !IsStarting(space, route.Service),
        _ => true,
    };

    private static bool IsStarting(NamespaceView space, string name) => space.Once("is starting", name, () =>
        space.Find<Service>(name) is { } service && space.Cluster.Age(service.Metadata.CreationTimestamp) < DiagnosisLimits.StartGrace);

    /// <summary>A drone reports the failed calls of a start for a while after they have ended.</summary>
    private static bool HasJustBecomeReady(NamespaceView space, string name) =>
        ReadySince(space, name) is { } since && space.Cluster.Age(since) < DiagnosisLimits.Grace;

    /// <summary>When the first of the Service's ready pods became ready. Null if it has none.</summary>
    private static Time? ReadySince(NamespaceView space, string name) => space.Once("ready since", name, () =>
        space.Find<Service>(name) is { } service && SelectorRule.HasSelector(service)
            ? space.PodsOf(service).Where(PodStatuses.IsReady).Min(PodStates.DownSince)
            : null);

    private static string Describe(NamespaceView space, (ReceivedSight From, FailingRoute Route)[] same)
    {
        FailingRoute first = same[0].Route;
        string nodes = space.Cluster.MayList(KindOf<Node>.Definition, "")
            ? Words.List(same.Select(one => one.From.Node))
            : Words.Count(same.Length, "node");
        return $"{same.Sum(one => one.Route.Failed)} of {same.Sum(one => one.Route.Calls)} calls of {Words.Quote(first.Route)} failed"
            + $"{(first.Code > 0 ? $" with {first.Code}" : "")} on {nodes}";
    }

    private static (string Cause, string Remedy) Explain(NamespaceView space, FailingRoute route)
    {
        const string Restore = "Restore the route. If it is gone on purpose, this trouble ends by itself.";
        string service = $"service/{Words.Quote(route.Service)}";
        var logs = ShellCommand.Of($"hive logs -n {space.Name} service/{route.Service} --since 10m");
        bool isDeleted = DerivedIngress.SourceOf(route.Ingress) is null && space.Lacks<Ingress>(route.Ingress);
        string gone = isDeleted ? "the Ingress was deleted" : "Hive no longer has this route";
        return route.Kind switch
        {
            CallFailure.ServerError => ($"the pods of {service} answer {route.Code}", $"Check what they call, and read their logs: {logs}"),
            CallFailure.NoBackend when ReadySince(space, route.Service) is { } since => (
                $"the last calls found no endpoint, though {service} has had a ready pod for {Words.Span(space.Cluster.Age(since))}",
                "Call it again. If that fails too, check the port and the protocol of the Service."),
            CallFailure.NoBackend => ($"{service} has no ready pod for this route", "Give the Service ready pods."),
            CallFailure.Refused => ($"the pods of {service} refuse or close the connection", "Check targetPort and the protocol."),
            CallFailure.NoAnswer => ($"the pods of {service} do not answer in time", "Read their logs, and check the network policies."),
            CallFailure.Rejected when route is { HasWorked: false, Code: 404 } => (
                "no call of its host has succeeded, and callers ask for paths that it lacks", "Check path and pathType."),
            CallFailure.Rejected when !route.HasWorked => ($"no call has succeeded, and the pods of {service} answer {route.Code}",
                "If they speak TLS, give the Ingress the annotation `nginx.ingress.kubernetes.io/backend-protocol: HTTPS`."),
            CallFailure.Rejected => ($"calls that have worked now get {route.Code}", "Check the route's backend and annotations."),
            CallFailure.NoRoute => ($"{gone}, and callers still ask for it", Restore),
            CallFailure.PortClosed => ($"{gone}, though it was in use", Restore),
            CallFailure.NoCertificate => ("the host no longer has a certificate", "Name the host and its Secret under tls."),
            _ => ($"the Ingress itself answers {route.Code}", "Check its passwords and its server for authentication."),
        };
    }
}
