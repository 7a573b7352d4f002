using System.Collections.Concurrent;
using System.Collections.Immutable;
using Hive.Drone.Contracts;
using Hive.Drone.Variables;
using Hive.Drone.Pods;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>Fetches the objects that pods refer to: ConfigMaps, Secrets, Services and tokens.</summary>
internal sealed class ObjectSources(IQueenLink link, Func<PodFacts> node, Func<string, ImmutableArray<Service>?> knownServices)
{
    private static readonly string TooMuch = $"its ConfigMaps and Secrets are larger than {DroneLimits.ObjectBytes} bytes together";
    private readonly ConcurrentDictionary<string, ImmutableArray<Service>> _services = new(StringComparer.Ordinal);

    /// <summary>
    /// Fetches all named objects. Null with a problem if no queen answers. An object that does not
    /// exist is null in the result.
    /// </summary>
    /// <param name="kept">Answers in place of the queens while they are away. Null: nothing is stored.</param>
    public async Task<(VariableSources? Sources, string Problem)> FetchAsync(
        Pod pod, SortedSet<string> maps, SortedSet<string> secrets, AddressPair podAddress, KeptObjects? kept,
        CancellationToken cancellation)
    {
        VariableSources sources = VariableSources.Empty(node() with { PodAddress = podAddress });
        long bytes = 0;
        foreach (string name in maps)
        {
            LinkAnswer<ConfigMap> answer = await link.GetConfigMapAsync(pod.Namespace, name, cancellation);
            answer = kept?.Complete("configmap", name, answer) ?? answer;
            if (!answer.Ok && answer.Fate != LinkFate.NotFound) return (null, $"configmap \"{name}\": {answer.Problem}");
            sources.ConfigMaps[name] = answer.Value;
            bytes += answer.Value is { } map
                ? map.Data.Sum(d => (long)d.Value.Length) + map.BinaryData.Sum(d => (long)d.Value.Memory.Length)
                : 0;
            if (bytes > DroneLimits.ObjectBytes) return (null, TooMuch);
        }
        foreach (string name in secrets)
        {
            LinkAnswer<Secret> answer = await link.GetSecretAsync(pod.Namespace, name, cancellation);
            answer = kept?.Complete("secret", name, answer) ?? answer;
            if (!answer.Ok && answer.Fate != LinkFate.NotFound) return (null, $"secret \"{name}\": {answer.Problem}");
            sources.Secrets[name] = answer.Value;
            bytes += answer.Value?.Data.Sum(d => (long)d.Value.Memory.Length) ?? 0;
            if (bytes > DroneLimits.ObjectBytes) return (null, TooMuch);
        }
        return (sources, "");
    }

    /// <summary>
    /// The Services for a pod's environment variables: always that of the API, and those of its
    /// namespace unless the pod disables them.
    /// </summary>
    public async Task<ImmutableArray<Service>> ServicesAsync(Pod pod, CancellationToken cancellation)
    {
        const string apiNamespace = "default", apiService = "kubernetes";
        ImmutableArray<Service> master = await ServicesOfAsync(apiNamespace, cancellation);
        ImmutableArray<Service> api = [.. master.Where(s => s.Name == apiService)];
        if (pod.Spec.EnableServiceLinks == false) return api;
        // The namespace may have its own Service with the same name as that of the API. It comes later and wins, as in
        // Kubernetes.
        return pod.Namespace == apiNamespace ? master : [.. api, .. await ServicesOfAsync(pod.Namespace, cancellation)];
    }

    /// <summary>
    /// Uses the last known Services while no queen answers, so that containers can still be
    /// restarted.
    /// </summary>
    private async Task<ImmutableArray<Service>> ServicesOfAsync(string @namespace, CancellationToken cancellation)
    {
        if (knownServices(@namespace) is { } known) return known;
        LinkAnswer<ImmutableArray<Service>> answer = await link.ListServicesAsync(@namespace, cancellation);
        if (answer.Ok) _services[@namespace] = answer.Value;
        return knownServices(@namespace) ?? _services.GetValueOrDefault(@namespace, []);
    }

    /// <summary>False if this node's labels are known, and the pod's selectors exclude them.</summary>
    public async Task<bool> IsSelectedAsync(Pod pod, CancellationToken cancellation) =>
        !AdmissionRules.SelectsNodes(pod) || await link.GetNodeAsync(node().NodeName, cancellation) is not { Ok: true, Value: { } own }
        || AdmissionRules.Selects(pod, own);

    /// <summary>The logins in a pod's pull secrets, and a warning for each Secret that gives none.</summary>
    public async Task<(PullSecrets Logins, IReadOnlyList<OrderWarning> Warnings)> PullSecretsAsync(Pod pod, CancellationToken cancellation)
    {
        var logins = new PullSecrets();
        var warnings = new List<OrderWarning>();
        foreach (LocalObjectReference reference in pod.Spec.ImagePullSecrets.Where(named => named.Name.Length > 0))
        {
            LinkAnswer<Secret> answer = await link.GetSecretAsync(pod.Namespace, reference.Name, cancellation);
            if ((answer.Ok ? logins.Add(answer.Value!) : answer.Problem) is not { } problem) continue;
            warnings.Add(new OrderWarning("FailedToRetrieveImagePullSecret",
                $"Unable to use the image pull secret \"{reference.Name}\" ({problem}); attempting to pull the image may not succeed."));
        }
        return (logins, warnings);
    }

    /// <summary>Asks the queens for the pod's namespace. Returns null if they do not give it.</summary>
    public async Task<Namespace?> FindNamespaceAsync(Pod pod, CancellationToken cancellation) =>
        (await link.GetNamespaceAsync(pod.Namespace, cancellation)).Value;
}
