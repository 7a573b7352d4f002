using System.Net;
using Hive.Network.FrontDoor;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Upgrades;

namespace Hive.Installation.Upgrading;

/// <summary>Visits the hosts of Ingresses at this machine's own ports.</summary>
internal sealed class HostChecks(IPAddress local, IngressPorts ports, ServiceChecks services)
{
    /// <summary>Ends the kinds of the checks that pass if a host refuses the caller. An open host fails them from the start.</summary>
    public const string Protection = "-protection";

    /// <summary>Ends the name of each check.</summary>
    public string Suffix { get; init; } = "";

    public IEnumerable<ServingCheck> Of(Ingress ingress)
    {
        ObjectMeta meta = ingress.Metadata;
        // A check ends with its version. So that has only what decides the answer, and not what other tools write.
        string[] options = [.. meta.Annotations.Where(pair => IsOption(pair.Key)).Select(pair => $"{pair}")];
        string[] secrets = [.. ingress.Spec.Tls.Select(tls => tls.SecretName)];
        bool mayBeProtected = options.Length > 0 || DerivedIngress.Is(ingress);
        foreach ((string host, string? path, IngressBackend? backend) in TargetsOf(ingress))
        {
            string name = host.Length > 0 ? host : "*";
            CheckId Id(string kind, string[] version) => new(kind, meta.Namespace, name + Suffix, AcmeSecrets.Digest(version));
            IngressServiceBackend? service = backend?.Service;
            string[] route = [$"{path} {service?.Name} {service?.Port.Name} {service?.Port.Number}", .. options];
            var plain = new DoorCall(new IPEndPoint(local, ports.Http), IsTls: false, host, path);
            var secure = new DoorCall(new IPEndPoint(local, ports.Https), IsTls: true, host, path);
            ServingCheck Visit(string kind, DoorCall call, Func<int, bool> passes) =>
                new(Id(kind, route), stop => VisitAsync(call, passes, meta.Namespace, backend, stop));

            if (ports.Http > 0) yield return Visit("http", plain, IsServed);
            if (mayBeProtected && ports.Http > 0) yield return Visit("http" + Protection, plain, IsRefused);
            if (ports.Https == 0) continue;
            yield return Visit("https", secure, IsServed);
            if (mayBeProtected) yield return Visit("https" + Protection, secure, IsRefused);
            if (ingress.Spec.Tls.Count > 0) yield return new(Id("certificate", secrets), stop => ShakeHandsAsync(secure, stop));
        }
    }

    private static bool IsServed(int code) => code is < 500 and not 404;

    private static bool IsRefused(int code) => code is 401 or 403;

    private static bool IsOption(string key) => key.Contains("ingress.kubernetes.io/", StringComparison.Ordinal);

    /// <summary>Each host with its shortest prefix. An exact path is never called, because it may start an action.</summary>
    private static IEnumerable<(string Host, string? Path, IngressBackend? Backend)> TargetsOf(Ingress ingress)
    {
        IngressBackend? other = ingress.Spec.DefaultBackend;
        if (ingress.Spec.Rules.Count == 0) yield return ("", "/", other);
        foreach (IGrouping<string, IngressRule> host in ingress.Spec.Rules.GroupBy(rule => rule.Host))
        {
            HTTPIngressPath? shortest = host.SelectMany(rule => rule.Http?.Paths ?? [])
                .Where(path => path.PathType != PathType.Exact || path.Path == "/").MinBy(path => path.Path.Length);
            string? start = shortest?.PathType == PathType.Prefix ? shortest.Path : PathPattern.LiteralStart(shortest?.Path ?? "");
            bool hasTarget = shortest is not null || other is not null;
            yield return (host.Key, hasTarget ? "/" + start.TrimStart('/') : null, shortest?.Backend ?? other);
        }
    }

    private async Task<CheckResult> VisitAsync(
        DoorCall call, Func<int, bool> passes, string space, IngressBackend? backend, CancellationToken cancellation)
    {
        DoorAnswer answer = await call.SendAsync(ServingTrial.Patience, cancellation);
        if (answer.Problem is not null) return new(answer.Problem);
        if (passes(answer.Code)) return CheckResult.Passed;
        bool isDown = answer.Code is 502 or 503 && backend?.Service is { } service
            && await services.IsDownAsync(space, service, cancellation);
        return new($"GET {call.Path} answers {answer.Code}", isDown);
    }

    private static async Task<CheckResult> ShakeHandsAsync(DoorCall call, CancellationToken cancellation)
    {
        DoorAnswer answer = await (call with { Path = null }).SendAsync(ServingTrial.Patience, cancellation);
        string? flaw = answer.Certificate?.ProblemFor(call.Host, TimeProvider.System.GetUtcNow());
        return new(flaw is null ? answer.Problem : $"its certificate {flaw}");
    }
}
