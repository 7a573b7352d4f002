using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Computes the status of the objects of Gateway API.</summary>
internal sealed class GatewayStatuses(IView view, ServedRoute[] routes, Time now)
{
    private const string Accepted = "Accepted", Programmed = "Programmed", ResolvedRefs = "ResolvedRefs";
    private const string PartiallyInvalid = "PartiallyInvalid";

    /// <summary>The bound of the definition.</summary>
    private const int MostAddresses = 16;

    private static readonly string[] OwnTypes = [Accepted, Programmed, ResolvedRefs, PartiallyInvalid];

    private readonly ILookup<(string, string), GatewayListener> _attached = routes
        .SelectMany(route => route.Parents.SelectMany(parent => parent.Listeners).Distinct()).ToLookup(KeyOf);

    private string[] Addresses => field ??= [.. IngressStatusController.AddressesOf(view, ProxyNeed.Current).Take(MostAddresses)];

    private NodeProxy[] Proxies => field ??= [.. ServingNode.AllOf(view).Where(node => node.IsReady).Select(node => node.Proxy)];

    public static bool HasOwnParent(CustomObject route) => StatusOf(route).Items("parents").Any(IsOwn);

    public JsonObject OfClass(CustomObject value)
    {
        string? missing = GatewayApi.Followed.FirstOrDefault(plural => IngressServiceController.FindGatewayResource(view, plural) is null);
        GatewayProblem? problem = GatewayApi.ProblemOfClass(value);
        if (missing is not null) problem ??= new("Pending", $"the definition of {missing} is missing; {GatewayApi.HowToInstall}");
        return new() { ["conditions"] = Conditions(value, StatusOf(value), Verdict.Of(Accepted, problem)) };
    }

    public JsonObject OfGateway(ServedGateway gateway)
    {
        var accepted = Verdict.Of(Accepted, gateway.Problem);
        if (gateway.Problem is null && gateway.Listeners.FirstOrDefault(one => one.Problem is not null) is { } invalid)
        {
            bool hasValid = gateway.Listeners.Any(one => one.Problem is null);
            accepted = new(Accepted, hasValid, "ListenersNotValid", $"listener {invalid.Name}: {invalid.Problem!.Message}");
        }
        GatewayProblem?[] obstacles = [.. gateway.Listeners.Select(ObstacleOf)];
        var programmed = Verdict.Of(Programmed, obstacles.Contains(null) ? null : obstacles.FirstOrDefault());
        IEnumerable<string> addresses = accepted.IsTrue ? AddressesOf(gateway) : [];
        return new()
        {
            ["addresses"] = ListOf(addresses.Select(address => new JsonObject { ["type"] = "IPAddress", ["value"] = address })),
            ["conditions"] = Conditions(gateway.Source, StatusOf(gateway.Source), accepted, programmed),
            ["listeners"] = ListOf(gateway.Listeners.Select(OfListener)),
        };
    }

    /// <summary>The entries of other controllers stay, and all keep their places.</summary>
    public JsonObject OfRoute(ServedRoute route)
    {
        List<RouteParent> left = [.. route.Parents];
        var entries = new List<JsonNode?>();
        foreach (SpecReader old in StatusOf(route.Source).Items("parents"))
        {
            if (!IsOwn(old))
            {
                entries.Add(old.Node?.DeepClone());
            }
            else if (left.Find(one => JsonNode.DeepEquals(one.Reference.Node, old["parentRef"].Node)) is { } parent)
            {
                left.Remove(parent);
                entries.Add(OfParent(route, parent, old));
            }
        }
        entries.AddRange(left.Select(parent => OfParent(route, parent, default)));
        return new() { ["parents"] = ListOf(entries) };
    }

    private static (string, string) KeyOf(GatewayListener listener) => (listener.Gateway.Source.Metadata.Uid, listener.Name);

    private static SpecReader StatusOf(CustomObject value) => new(value["status"]);

    private static bool IsOwn(SpecReader parent) => parent.Text("controllerName") == GatewayApi.Controller;

    private static JsonArray ListOf(IEnumerable<JsonNode?> items) => new([.. items]);

    private string[] AddressesOf(ServedGateway gateway)
    {
        if (gateway.Address.Length == 0) return Addresses;
        return ProblemOfAddress(gateway.Address) is null ? [gateway.Address] : [];
    }

    /// <summary>Says why no node answers for the address of a private Gateway. Returns null if one does.</summary>
    private GatewayProblem? ProblemOfAddress(string address)
    {
        IngressState state = IngressServiceController.StateOf(view);
        if (state.LeftAddresses.Contains(address))
        {
            return new("AddressNotUsable", $"{address} is left to the cluster whose backup this is. When that is gone, "
                + $"remove the annotation {IngressState.LeftKey} of the Service {IngressState.Namespace}/{IngressState.ServiceName}");
        }
        MovingAddress? granted = state.GatewayAddresses.FirstOrDefault(one => one.Address == address);
        if (granted is { Holders.Count: > 0 }) return null;
        if (granted is null && new GatewayDecisions(view).FindOwner(address) is { } owner)
        {
            return new("AddressNotUsable", $"{address} belongs to {owner}. Name a free address of the nodes' network");
        }
        return new("Pending", granted is null
            ? $"{address} waits for its turn. Gateways can have {GatewayDecisions.MostAddresses} addresses"
            : $"no node can answer for {address}. It must be a free address of the nodes' own network. "
                + "Drones need version 0.4.0 or later, and root");
    }

    private JsonObject OfListener(GatewayListener listener)
    {
        CustomObject gateway = listener.Gateway.Source;
        SpecReader old = StatusOf(gateway).Items("listeners").FirstOrDefault(one => one.Text("name") == listener.Name);
        var kind = new JsonObject { ["group"] = GatewayApi.Group, ["kind"] = "HTTPRoute" };
        return new()
        {
            ["attachedRoutes"] = (long)_attached[KeyOf(listener)].Count(),
            ["conditions"] = Conditions(gateway, old,
                Verdict.Of(Accepted, listener.Problem),
                Verdict.Of(ResolvedRefs, listener.Unresolved ?? ProblemOfSecret(listener)),
                Verdict.Of(Programmed, ObstacleOf(listener))),
            ["name"] = listener.Name,
            ["supportedKinds"] = ListOf(listener.TakesRoutes ? [kind] : []),
        };
    }

    /// <summary>Says why callers cannot use a listener. Returns null if they can.</summary>
    private GatewayProblem? ObstacleOf(GatewayListener listener)
    {
        GatewayProblem? invalid = listener.IsServed
            ? ProblemOfSecret(listener)
            : listener.Gateway.Problem ?? listener.Problem ?? listener.Unresolved;
        if (invalid is not null) return invalid with { Reason = "Invalid" };
        if (listener.Gateway.Address is { Length: > 0 } address && ProblemOfAddress(address) is { } unheld) return unheld;
        return Proxies.Any(proxy => (listener.IsTls ? proxy.HttpsPort : proxy.HttpPort) > 0)
            ? null
            : new("Pending", "no ready node serves this port for Gateways; drones need version 0.3.0 or later");
    }

    /// <summary>Checking a key is slow, so the drones do that.</summary>
    private GatewayProblem? ProblemOfSecret(GatewayListener listener)
    {
        if (listener.Certificate is not var (space, name)) return null;
        Secret? secret = view.Find<Secret>(space, name)?.Value;
        if (secret is null) return new("InvalidCertificateRef", GatewayProblem.MissingText("Secret", name));
        string[] keys = [IngressCertificate.CertificateKey, IngressCertificate.PrivateKey];
        string? lacking = keys.FirstOrDefault(key => !PemEncoding.TryFind(IngressCertificate.TextOf(secret, key), out _));
        return lacking is null ? null : new("InvalidCertificateRef", $"Secret {name} has no PEM text in {lacking}");
    }

    private JsonObject OfParent(ServedRoute route, RouteParent parent, SpecReader old)
    {
        GatewayProblem[] refused =
        [
            .. from rule in route.Rules.Index()
               let problem = rule.Item.Problem
               where problem is not null
               select problem with { Message = $"Dropped Rule spec.rules[{rule.Index}], whose requests get 500: {problem.Message}" },
        ];
        GatewayProblem? unmet = parent.Protection.Problem is { } text ? new("UnsupportedValue", text) : null;
        if (unmet is not null && parent.Protection.IsTolerated) refused = [.. refused, unmet];
        bool isAllRefused = route.Rules.All(rule => rule.Problem is not null) && refused.Length > 0;
        GatewayProblem? rejection = parent.Problem ?? (parent.Protection.IsClosed ? unmet : null) ?? (isAllRefused ? refused[0] : null);
        GatewayProblem? unresolved = route.Rules.SelectMany(rule => rule.Backends).Select(ProblemOf).FirstOrDefault(one => one is not null);
        List<Verdict> verdicts = [Verdict.Of(Accepted, rejection), Verdict.Of(ResolvedRefs, unresolved)];
        if (rejection is null && refused is [var first, ..]) verdicts.Add(new(PartiallyInvalid, true, first.Reason, first.Message));
        return new()
        {
            ["conditions"] = Conditions(route.Source, old, verdicts),
            ["controllerName"] = GatewayApi.Controller,
            ["parentRef"] = parent.Reference.Node?.DeepClone(),
        };
    }

    private GatewayProblem? ProblemOf(HttpBackend backend)
    {
        if (backend.Problem is not null) return backend.Problem;
        ServiceSpec? spec = view.Find<Service>(backend.Namespace, backend.Service)?.Value.Spec;
        if (spec is null) return new("BackendNotFound", GatewayProblem.MissingText("Service", backend.Service));
        if (spec.Type == ServiceType.ExternalName) return null;
        bool hasPort = spec.Ports.Any(one => one.Port == backend.Port && IngressFlaws.IsUsable(one));
        return hasPort ? null : new("BackendNotFound", $"Service {backend.Service} has no port {backend.Port}");
    }

    /// <summary>Conditions of other types stay, because other programs own them.</summary>
    private JsonArray Conditions(CustomObject value, SpecReader old, params IEnumerable<Verdict> verdicts)
    {
        JsonNode? Write(Verdict verdict)
        {
            string status = verdict.IsTrue ? ConditionStatus.True : ConditionStatus.False;
            SpecReader same = old.Items("conditions")
                .FirstOrDefault(one => one.Text("type") == verdict.Type && one.Text("status") == status);
            return new JsonObject
            {
                ["lastTransitionTime"] = same.Text("lastTransitionTime") ?? now.ToString(),
                ["message"] = verdict.Message,
                ["observedGeneration"] = value.Metadata.Generation,
                ["reason"] = verdict.Reason,
                ["status"] = status,
                ["type"] = verdict.Type,
            };
        }
        var foreign = old.Items("conditions").Where(one => !OwnTypes.Contains(one.Text("type") ?? "")).Select(one => one.Node?.DeepClone());
        return ListOf(verdicts.Select(Write).Concat(foreign));
    }

    private sealed record Verdict(string Type, bool IsTrue, string Reason, string Message)
    {
        public static Verdict Of(string type, GatewayProblem? problem) =>
            new(type, problem is null, problem?.Reason ?? type, problem?.Message ?? "");
    }
}
