using System.Globalization;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Admission;

/// <summary>
/// Sets the namespace's default requests and limits on containers that have none. Refuses pods and
/// claims outside the namespace's allowed range.
/// </summary>
public sealed class LimitRanges : IAdmissionRule
{
    private const string Annotation = "kubernetes.io/limit-ranger";

    public Status? Admit(AdmissionCall call)
    {
        if (call.Subresource is not ("" or "resize")) return null;
        return call.New switch
        {
            Pod pod when call.IsCreate || call.Subresource == "resize" => Admit(call, pod),
            PersistentVolumeClaim claim when (call.Old as PersistentVolumeClaim)?.Spec.Resources.Requests.Equals(
                claim.Spec.Resources.Requests) != true => Admit(call, claim),
            _ => null,
        };
    }

    private static Status? Admit(AdmissionCall call, Pod pod)
    {
        LimitRangeItem[] limits = [.. Of(call)];
        if (limits.Length == 0) return null;
        if (call.IsCreate)
        {
            PodSpec stated = pod.Spec;
            foreach (var limit in limits.Where(limit => limit.Type == LimitType.Container)) pod = WithDefaults(pod, limit);
            pod = WithNote(pod, stated);
            call.New = pod with { Status = pod.Status with { QosClass = PodQos.Of(pod.Spec) } };
        }
        return Refusal(call, limits.SelectMany(limit => limit.Type switch
        {
            LimitType.Container => pod.Spec.Containers.Concat(pod.Spec.InitContainers)
                .SelectMany(container => Broken(limit, container.Resources.Requests, container.Resources.Limits)),
            LimitType.Pod => Broken(limit, PodResources.Requests(pod.Spec), PodResources.Limits(pod.Spec)),
            _ => [],
        }));
    }

    private static Status? Admit(AdmissionCall call, PersistentVolumeClaim claim) =>
        Refusal(call, Of(call).Where(limit => limit.Type == LimitType.PersistentVolumeClaim)
            .SelectMany(limit => Broken(limit, claim.Spec.Resources.Requests, null)));

    private static IEnumerable<LimitRangeItem> Of(AdmissionCall call) => call.Cluster.All<LimitRange>(call.New.Metadata.Namespace)
        .SelectMany(range => range.Spec.Limits);

    private static Pod WithDefaults(Pod pod, LimitRangeItem limit) => pod with
    {
        Spec = pod.Spec with
        {
            Containers = [.. pod.Spec.Containers.Select(container => WithDefaults(container, limit))],
            InitContainers = [.. pod.Spec.InitContainers.Select(container => WithDefaults(container, limit))],
        },
    };

    private static Container WithDefaults(Container container, LimitRangeItem limit) => container with
    {
        Resources = container.Resources with
        {
            Requests = Filled(container.Resources.Requests, limit.DefaultRequest),
            Limits = Filled(container.Resources.Limits, limit.Default),
        },
    };

    /// <summary>Tells the user in an annotation which amounts came from a limit range.</summary>
    private static Pod WithNote(Pod pod, PodSpec stated)
    {
        string[] added =
        [
            .. pod.Spec.Containers.Zip(stated.Containers).SelectMany(pair => Added(pair.First, pair.Second, "container")),
            .. pod.Spec.InitContainers.Zip(stated.InitContainers).SelectMany(pair => Added(pair.First, pair.Second, "init container")),
        ];
        if (added.Length == 0) return pod;
        StringMap notes = pod.Metadata.Annotations.With(Annotation, $"LimitRanger plugin set: {string.Join("; ", added)}");
        return pod with { Metadata = pod.Metadata with { Annotations = notes } };
    }

    private static IEnumerable<string> Added(Container container, Container stated, string sort)
    {
        string requests = string.Join(", ", container.Resources.Requests.Keys.Except(stated.Resources.Requests.Keys));
        string limits = string.Join(", ", container.Resources.Limits.Keys.Except(stated.Resources.Limits.Keys));
        if (requests.Length > 0) yield return $"{requests} request for {sort} {container.Name}";
        if (limits.Length > 0) yield return $"{limits} limit for {sort} {container.Name}";
    }

    private static OrdinalMap<Quantity> Filled(OrdinalMap<Quantity> stated, OrdinalMap<Quantity> defaults) =>
        OrdinalMap.FromPairs(stated.Concat(defaults.Where(pair => !stated.ContainsKey(pair.Key))));

    private static Status? Refusal(AdmissionCall call, IEnumerable<string> broken)
    {
        string[] all = [.. broken.Distinct()];
        if (all.Length == 0) return null;
        return AdmissionErrors.Forbidden(call, all.Length == 1 ? all[0] : $"[{string.Join(", ", all)}]");
    }

    /// <param name="limits">Null for a claim, because it has only a request.</param>
    private static IEnumerable<string> Broken(LimitRangeItem limit, OrdinalMap<Quantity> requests, OrdinalMap<Quantity>? limits)
    {
        foreach (var (resource, least) in limit.Min)
        {
            string rule = $"minimum {resource} usage {MessageParts.Per(limit.Type)} is {least}";
            if (!requests.TryGetValue(resource, out var request)) yield return $"{rule}. No request is specified";
            else if (request < least) yield return $"{rule}, but request is {request}";
            else if (limits is not null && limits.TryGetValue(resource, out var most) && most < least)
            {
                yield return $"{rule}, but limit is {most}";
            }
        }
        foreach (var (resource, most) in limit.Max)
        {
            string rule = $"maximum {resource} usage {MessageParts.Per(limit.Type)} is {most}";
            string what = limits is null ? "request" : "limit";
            if (!(limits ?? requests).TryGetValue(resource, out var amount)) yield return $"{rule}. No {what} is specified";
            else if (amount > most) yield return $"{rule}, but {what} is {amount}";
            else if (requests.TryGetValue(resource, out var request) && request > most) yield return $"{rule}, but request is {request}";
        }
        foreach (var (resource, ratio) in limits is null ? [] : limit.MaxLimitRequestRatio)
        {
            string rule = $"{resource} max limit to request ratio {MessageParts.Per(limit.Type)} is {ratio}";
            if (!requests.TryGetValue(resource, out var request) || request.IsZero)
            {
                yield return $"{rule}, but no request is specified or request is 0";
            }
            else if (!limits!.TryGetValue(resource, out var most) || most.IsZero)
            {
                yield return $"{rule}, but no limit is specified or limit is 0";
            }
            else if (Ratio(most, request) is var given && given * 1000 > ratio.MilliValue)
            {
                yield return string.Create(CultureInfo.InvariantCulture, $"{rule}, but provided ratio is {given:F6}");
            }
        }
    }

    private static double Ratio(Quantity limit, Quantity request) => (double)limit.MilliValue / request.MilliValue;
}
