using Hive.Drone.Pods;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests.Images;

/// <summary>Pods of several namespaces ask for an image that one of them has pulled with its login.</summary>
internal sealed class PrivateImageScene(DroneUnderTest drone, PrivateRegistry registry)
{
    private Time _now = Time.From(DateTimeOffset.UtcNow);

    public async Task PlayAsync()
    {
        CreateNamespace("partner");
        drone.Queens.Secrets["right"] = Login(PrivateRegistry.Password);
        drone.Queens.Secrets["wrong"] = Login("another");
        await RunsAsync(PodOf("owner", "shop", secret: "right"));
        await drone.StopAsync();
        await drone.StartAgainAsync();

        await WaitsAsync(PodOf("without-login", "other"));
        await WaitsAsync(PodOf("wrong-login", "other", secret: "wrong"));
        await WaitsAsync(PodOf("by-digest", "other", image: registry.PinnedImage, policy: PullPolicy.Never));
        await WaitsAsync(PodOf("by-id", "other", image: registry.ImageId, policy: PullPolicy.Never));

        // With this policy, the drone cannot ask the registry.
        await RunsAsync(PodOf("same-login", "partner", secret: "right", policy: PullPolicy.Never));
        drone.Queens.Secrets.Clear();
        _now = _now.AddSeconds(1);
        await RunsAsync(PodOf("lost-secret", "partner", secret: "right", policy: PullPolicy.Never));

        // A pod that is no newer than the grant needs nothing from the queens.
        drone.Queens.Namespaces.Clear();
        await RunsAsync(PodOf("same-age", "partner", policy: PullPolicy.Never));

        _now = _now.AddSeconds(1);
        CreateNamespace("partner");
        await WaitsAsync(PodOf("new-tenant", "partner", policy: PullPolicy.Never));

        registry.IsPublic = true;
        await RunsAsync(PodOf("published", "other"));
        await RunsAsync(PodOf("after-publishing", "third", policy: PullPolicy.Never));
    }

    private void CreateNamespace(string name) =>
        drone.Queens.Namespaces[name] = new Namespace { Metadata = new() { Name = name, CreationTimestamp = _now } };

    private Secret Login(string password) => PullSecretTests.SecretOf(".dockercfg",
        $$$"""{"{{{registry.Host}}}":{"username":"{{{PrivateRegistry.User}}}","password":"{{{password}}}"}}""");

    private Pod PodOf(string name, string space, string secret = "", string? image = null, string policy = PullPolicy.IfNotPresent)
    {
        Pod pod = TestPods.Shell(name, "true", c => c with { Image = image ?? registry.Image, ImagePullPolicy = policy }, "Never");
        return pod with
        {
            Metadata = pod.Metadata with { Namespace = space, CreationTimestamp = _now },
            Spec = pod.Spec with { HostNetwork = true, ImagePullSecrets = [new() { Name = secret }] },
        };
    }

    private async Task RunsAsync(Pod pod) => Assert.True(await TryAsync(pod), $"{pod.Name} has not got the image");

    private async Task WaitsAsync(Pod pod) => Assert.False(await TryAsync(pod), $"{pod.Name} has got the image");

    private async Task<bool> TryAsync(Pod pod)
    {
        bool HasRun() => drone.Queens.StatusOf(pod.Name).Phase == PodPhase.Succeeded;
        bool IsRefused() =>
            Shown.Of(drone, pod.Name)?.State.Waiting?.Reason is ImageReasons.Pull or ImageReasons.BackOff or ImageReasons.NeverPull;

        drone.Queens.Put(pod);
        await drone.UntilAsync($"{pod.Name} runs or is refused", () => HasRun() || IsRefused());
        return HasRun();
    }
}
