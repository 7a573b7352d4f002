using Hive.TestKit;

namespace Hive.EndToEnd.Troubles;

/// <summary>The remedies about pushed images, and about the files of static pods.</summary>
public sealed partial class RemedyTests
{
    private async Task PushedImagesAsync()
    {
        Needs.Installed("runc", "/bin/busybox");
        await using var registry = MockServer.Tcp((connection, closing) => MockHttp.AnswerAsync(connection, "404 Not Found", "", closing));

        await Task.WhenAll(
            UnpushedImageAsync($"{registry.Address}/unpushed:1"),
            BadPushAsync($"{registry.Address}/rolling:1", "pushed-rolling", "deployments", "&& hive restart", manifest => manifest),
            BadPushAsync($"{registry.Address}/ordered:1", "pushed-ordered", "statefulsets", "&& hive delete", one => AsStatefulSet(one)));
    }

    private async Task UnpushedImageAsync(string image)
    {
        await ApplyAsync(WebApp("unpushed", image));
        string remedy = await _cluster.UntilAdvisedAsync("image", image);

        string archive = await WriteArchiveAsync(image, page: "ready");
        await PrintedCommand.RunAsync(_cluster, PrintedCommand.Find(remedy, "hive image push", ("IMAGE", archive)));

        await UntilReadyAsync("deployments/unpushed");
        await UntilHasNoTroubleAsync("unpushed");
    }

    /// <summary>The pod of the bad image keeps running after the rollback of the push, and never becomes ready.</summary>
    private async Task BadPushAsync(string image, string name, string kind, string step, Func<string, string> form)
    {
        (await _cluster.HiveAsync("image", "push", await WriteArchiveAsync(image, page: "ready"))).Must();
        await ApplyAsync(form(WebApp(name, image)));
        await UntilReadyAsync($"{kind}/{name}");
        (await _cluster.HiveAsync("image", "push", await WriteArchiveAsync(image, page: "renamed"))).Must();
        (await _cluster.KubectlAsync("delete", "pods", "-l", $"app={name}")).Must();

        await MendAsync(name, step);

        await UntilReadyAsync($"{kind}/{name}");
    }

    private async Task StrayManifestAsync()
    {
        string folder = Directory.CreateDirectory(Path.Combine(_cluster.Folder, "drone-1", "manifests")).FullName;
        string file = Path.Combine(folder, "stray.yaml");
        await File.WriteAllTextAsync(file, "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: stray}\n");
        string remedy = await _cluster.UntilAdvisedAsync("manifest-ignored", "stray.yaml");

        await PrintedCommand.RunAsync(_cluster, PrintedCommand.Find(remedy, "hive apply", ("FILE", file)));
        File.Delete(file);

        await _cluster.UntilMendedAsync("manifest-ignored");
        await _cluster.Client.UntilExistsAsync($"{ClusterApi.Core}/configmaps/stray");
    }

    private static string WebApp(string name, string image) => TroubleCatalog.App(name,
        $"image: '{image}', command: [/busybox, httpd, -f, -p, '8080', -h, /], "
        + "readinessProbe: {httpGet: {path: /ready, port: 8080}, periodSeconds: 1, timeoutSeconds: 30}");

    /// <summary>Writes an image with busybox and one page, and returns the path of its archive.</summary>
    private async Task<string> WriteArchiveAsync(string image, string page)
    {
        byte[] busybox = await File.ReadAllBytesAsync("/bin/busybox");
        byte[] layer = TestLayers.Of(TestLayers.File("busybox", busybox, 0b111_101_101), TestLayers.File(page, "ok"));
        string archive = Path.Combine(_cluster.Folder, $"{Guid.NewGuid()}.tar");
        await using FileStream file = File.Create(archive);
        await TestLayers.Archive(image, [], layer).CopyToAsync(file);
        return archive;
    }
}
