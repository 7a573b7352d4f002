using Hive.Client.Kubernetes;
using Hive.Commands.Waiting;
using Hive.Compose;
using Hive.Context;
using Hive.Objects;
using Hive.Transfer.Reading;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Applying;

/// <summary>
/// Finds the digest behind a service's tag. A pod that cannot start asks a node, because only a node has
/// the cluster's mirrors, logins and CAs. The old version serves while that node pulls.
/// </summary>
internal sealed class ImagePulls(CommandContext context, ComposeInput input, WaitOptions wait, CancellationToken cancellation)
{
    /// <summary>No image has this program, so nothing of the image runs.</summary>
    private const string NoProgram = "/.hive/only-pull";

    /// <summary>On such a pod: the name of its project.</summary>
    private const string Label = "compose.hive.io/pulls-for";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200), LongestPull = TimeSpan.FromHours(1);

    private string Pods => $"/api/v1/namespaces/{input.Namespace}/pods";

    /// <summary>
    /// Notes the digests in the project's images. A failed renewal stops the apply. After other failures,
    /// the tag is used.
    /// </summary>
    /// <param name="mustPull">True for <c>--pull</c>.</param>
    public async Task RunAsync(IEnumerable<ServicePlan> services, LiveProject live, bool mustPull)
    {
        bool IsRenewed(ServicePlan service) => mustPull || service.Pull!.IsAlways;

        await RemoveLeftPodsAsync(live);

        ServicePlan[] open = [.. services.Where(service => service.Pull is not null)
            .Where(service => IsRenewed(service) || !input.Images.Digests.ContainsKey(service.Name))];
        foreach (var alike in open.GroupBy(service => (service.Pull!.Image, IsRenewed: IsRenewed(service))))
        {
            (string? digest, string? problem) = await AskNodeAsync(alike.First(), live, alike.Key.IsRenewed);
            bool hadDigest = alike.Any(service => input.Images.Digests.GetValueOrDefault(service.Name) is not null);

            // With the plain tag, each node would run whichever version it has.
            if (digest is null && hadDigest) problem ??= "the node names no digest for it";
            if (problem is not null && (mustPull || (alike.Key.IsRenewed && hadDigest)))
            {
                throw new RefusalException($"{alike.Key.Image} cannot be pulled: {problem}. No service was changed");
            }
            if (problem is not null) await Console.Error.WriteLineAsync(TerminalText.Line($"Warning: {alike.Key.Image}: {problem}"));
            if (problem is not null) continue;
            foreach (ServicePlan service in alike.Where(one => !HasRunWith(one, digest, live))) input.Images.Digests[service.Name] = digest;
        }
    }

    /// <summary>A killed apply leaves its pod. A younger one may belong to a command that still waits for it.</summary>
    private async Task RemoveLeftPodsAsync(LiveProject live)
    {
        long oldest = (TimeProvider.System.GetUtcNow() - LongestPull).ToUnixTimeSeconds();
        foreach (Pod left in live.PodsWith(Label).Where(pod => pod.Metadata.CreationTimestamp?.UnixSeconds < oldest))
        {
            await LiveProject.DeleteAsync(context.Client, left, waits: false, cancellation);
        }
    }

    /// <summary>True for a Job of an earlier release that has had this image. With a recorded digest it would run again.</summary>
    private static bool HasRunWith(ServicePlan service, string? digest, LiveProject live) =>
        service.Workload.Kind == nameof(Job)
        && live.FindPod(service) is { } pod
        && pod.Spec.Containers[0].Image == service.Pull!.Image
        && ImageFacts.DigestIn(pod.Status.ContainerStatuses[0].ImageID, service.Pull.Image) == digest;

    private async Task<(string? Digest, string? Problem)> AskNodeAsync(ServicePlan service, LiveProject live, bool isRenewed)
    {
        Console.WriteLine($"pulling {service.Pull!.Image}");
        Pod wanted = PodFor(service, live.FindPod(service)?.Spec.NodeName, isRenewed);
        ApiAnswer created = await context.Client.CreateAsync(Pods, HiveJson.ToNode(wanted), cancellation);
        if (!created.Ok) return (null, $"no pod may ask for its digest: {created.Message}");
        Pod pod = VolumeObjects.Read<Pod>(created.Body!);
        try
        {
            return await AwaitImageAsync(ObjectReader.PathOf(pod), service.Pull.Image, isRenewed);
        }
        finally
        {
            await LiveProject.DeleteAsync(context.Client, pod, waits: false, CancellationToken.None);
        }
    }

    private async Task<(string? Digest, string? Problem)> AwaitImageAsync(string path, string image, bool isRenewed)
    {
        var watch = new PullWatch(image, isRenewed);
        long start = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(start) is var elapsed && elapsed < wait.Timeout)
        {
            ApiAnswer answer = await context.Client.GetAsync(path, cancellation);
            if (answer.Code == 404) return (null, "the pod that pulls it was deleted");
            if (answer.Ok && watch.Observe(VolumeObjects.Read<Pod>(answer.Body!), elapsed) is { } result) return result;
            await Task.Delay(Pause, cancellation);
        }
        return (null, "--timeout is over before a node has it");
    }

    /// <summary>The pod has none of the service's labels, so it gets no calls.</summary>
    /// <param name="node">The node that will probably run the service. Null if it is unknown.</param>
    private Pod PodFor(ServicePlan service, string? node, bool isRenewed)
    {
        PodSpec model = LiveProject.PodOf(service);
        ResourceRequirements amounts = model.Containers[0].Resources;
        static KeyValuePair<string, Quantity> AsZero(KeyValuePair<string, Quantity> request) => new(request.Key, Quantity.FromBytes(0));

        var container = new Container
        {
            Name = "pull",
            Image = service.Pull!.Image,
            ImagePullPolicy = isRenewed ? PullPolicy.Always : PullPolicy.IfNotPresent,
            Command = [NoProgram],

            // A quota may demand these amounts. The pod reserves none of them, so that it fits beside the old one.
            Resources = amounts with { Requests = OrdinalMap.FromPairs(amounts.Requests.Select(AsZero)) },
        };
        var nearby = new PreferredSchedulingTerm
        {
            Weight = 100,
            Preference = new() { MatchFields = [new() { Key = "metadata.name", Operator = "In", Values = [node ?? ""] }] },
        };
        var spec = new PodSpec
        {
            Containers = [container],
            RestartPolicy = RestartPolicy.Never,
            AutomountServiceAccountToken = false,
            TerminationGracePeriodSeconds = 0,
            ImagePullSecrets = model.ImagePullSecrets,
            NodeSelector = model.NodeSelector,
            Affinity = node is null ? null : new() { NodeAffinity = new() { PreferredDuringSchedulingIgnoredDuringExecution = [nearby] } },
        };
        StringMap labels = StringMap.Of((Label, input.Label));
        return new Pod { Metadata = new() { GenerateName = "hive-pull-", Namespace = input.Namespace, Labels = labels }, Spec = spec };
    }
}
