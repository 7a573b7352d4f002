using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Fates;

/// <summary>
/// An application on the first machine. Each release has its own image, Secret, pod, Service and route,
/// and adds a line to one claim. So a visitor sees if any of these is not the present one.
/// </summary>
internal sealed class VersionedSite(Rack rack) : IDisposable
{
    private const string MakeImage = """
        mkdir -p root/bin
        cp /bin/busybox root/bin/
        for name in sh grep httpd sync; do ln -sf busybox root/bin/$name; done
        echo $0 >root/version
        tar -C root -cf layer.tar .
        echo '{"os": "linux", "rootfs": {"type": "layers", "diff_ids": ["sha256:'$(sha256sum <layer.tar | cut -c 1-64)'"]}}' >config.json
        echo '[{"Config": "config.json", "RepoTags": ["site:1"], "Layers": ["layer.tar"]}]' >manifest.json
        tar -cf image.tar manifest.json config.json layer.tar
        """;

    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("hive-fates-");
    private readonly Caller _visitor = new(rack.Site);
    private readonly List<int> _releases = [];
    private int _built;

    public string CreateFolder(string name) => _home.CreateSubdirectory(name).FullName;

    /// <summary>Replaces the present release, and waits until the new one serves.</summary>
    public async Task ShipAsync()
    {
        int release = ++_built;
        string folder = CreateFolder("image");
        (await Tool.RunAsync("sh", ["-ec", MakeImage, $"{release}"], folder: folder)).Must();
        await PushAsync();

        if (_releases is [.., var last]) (await rack.KubectlAsync(null, "delete", $"pod/site-{last}", $"service/site-{last}")).Must();
        (await rack.KubectlAsync(Manifest(release), "apply", "--validate=false", "-f", "-")).Must();
        _releases.Add(release);
        await UntilServedAsync();
    }

    /// <summary>
    /// Pushes the image that was built last. The command names the node, because after a boot the node
    /// is not ready between the end of its old session and the next one.
    /// </summary>
    public async Task PushAsync()
    {
        await Wait.UntilAsync(FindNodeProblemAsync, CancellationToken.None);
        string archive = Path.Combine(CreateFolder("image"), "image.tar");
        (await rack.HiveAsync(["image", "push", archive, "--node", "drone-1"], Tool.Timeout)).Must();
    }

    /// <summary>Waits until the status of the present pod has these words.</summary>
    public Task UntilPodSaysAsync(string words) => Wait.UntilAsync(
        async () =>
        {
            string status = $"{(await rack.View.GetAsync(1, $"/api/v1/namespaces/default/pods/site-{_releases[^1]}"))?["status"]}";
            return status.Contains(words, StringComparison.Ordinal) ? null : $"the pod does not say \"{words}\": {status}";
        },
        CancellationToken.None);

    /// <summary>The machine or its volume went back to before these releases, whose numbers begin with 1.</summary>
    public void Forget(params int[] releases) => _releases.RemoveAll(releases.Contains);

    public Task UntilServedAsync() => Wait.UntilAsync(
        async () => await FindProblemAsync("version", $"{_releases[^1]}")
            ?? await FindProblemAsync("secret/word", $"word {_releases[^1]}")
            ?? await FindProblemAsync("data/releases", string.Join('\n', _releases)),
        CancellationToken.None);

    public void Dispose()
    {
        _visitor.Dispose();
        Platform.FileTree.Delete(_home.FullName);
    }

    private static string Manifest(int release) => $$"""
        ---
        {apiVersion: v1, kind: Secret, metadata: {name: site}, stringData: {word: word {{release}} } }
        ---
        {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: site},
          spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi} } } }
        ---
        {apiVersion: v1, kind: Pod, metadata: {name: site-{{release}}, labels: {site: r{{release}} } }, spec: {
          terminationGracePeriodSeconds: 1,
          volumes: [{name: data, persistentVolumeClaim: {claimName: site} }, {name: secret, secret: {secretName: site} }],
          containers: [{name: main, image: "site:1", env: [{name: PATH, value: /bin}],
            command: [/bin/sh, -c,
              "grep -qx {{release}} /data/releases || echo {{release}} >>/data/releases; sync -f /data; httpd -f -h /"],
            volumeMounts: [{name: data, mountPath: /data}, {name: secret, mountPath: /secret}]}]} }
        ---
        {apiVersion: v1, kind: Service, metadata: {name: site-{{release}} }, spec: {selector: {site: r{{release}} }, ports: [{port: 80}]} }
        ---
        {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: site}, spec: {rules: [{http: {paths: [
          {path: /, pathType: Prefix, backend: {service: {name: site-{{release}}, port: {number: 80} } } }]} }]} }
        """;

    private async Task<string?> FindNodeProblemAsync() =>
        await rack.View.GetAsync(1, "/hive/v1/nodes/drone-1/volumes") is null ? "the drone does not answer its queen" : null;

    private async Task<string?> FindProblemAsync(string file, string expected)
    {
        (bool ok, string text) = await _visitor.AskAsync($"http://{Site.Address(1)}/{file}");
        return ok && text == expected ? null : $"the visitor gets \"{text}\" for {file}, in place of \"{expected}\"";
    }
}
