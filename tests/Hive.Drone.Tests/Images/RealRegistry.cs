using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Hive.Drone.Tests.Support;
using Hive.Platform;
using Xunit;

namespace Hive.Drone.Tests.Images;

/// <summary>
/// The registry of the distribution on loopback, with TLS and a password. It has one image of three
/// layers that umoci has made, as <c>gzip</c>, <c>zstd</c> and <c>docker</c> in their formats.
/// </summary>
public sealed partial class RealRegistry : IAsyncLifetime, IDisposable
{
    public const string User = "reader", Password = "sesame";

    /// <summary>The capabilities have the byte of a line break, and one that is no UTF-8.</summary>
    private const string MakeImage = """
        umoci init --layout layout; umoci new --image layout:1
        layer() { umoci unpack --image layout:1 work; (cd work/rootfs; eval "$1"); umoci repack --image layout:1 work; rm -r work; }
        layer 'mkdir -p usr/bin gone/deep emptied srv/shared; ln -s usr/bin bin; cp /bin/busybox usr/bin; ln -s busybox usr/bin/sh
          for name in gone/deep/a emptied/a emptied/b becomes-folder kept é "srv/$(printf "%0150d" 1)"; do echo "$name" >"$name"; done
          mkdir becomes-file; echo x >becomes-file/x; mkfifo pipe; mknod null c 1 3; mknod disk b 259 70000; ln kept kept-too
          chown 70000:3000000 srv/shared; chmod 3775 srv/shared; setfattr -n user.note -v hello kept; ln -s /nowhere dangling'
        layer 'rm -r gone emptied becomes-folder becomes-file; mkdir emptied becomes-folder; echo c >emptied/c; echo file >becomes-file
          echo tool >usr/bin/tool; chown 5:6 usr/bin/tool; chmod 6711 usr/bin/tool; chown -h 8:9 dangling
          setcap cap_dac_override,cap_fowner,cap_setfcap,cap_net_bind_service=p usr/bin/tool'
        layer 'echo more >srv/shared/more; chmod 700 emptied; rm pipe; touch -d 2001-02-03 emptied/c'
        umoci config --image layout:1 --config.user 1234 --config.entrypoint /bin/sh
        umoci unpack --image layout:1 expected
        """;

    private Process? _server;

    public string Folder { get; } = Directory.CreateTempSubdirectory("hive-registry-").FullName;
    public string Host { get; private set; } = "";

    /// <summary>Has this registry's authority, as a drone expects it.</summary>
    public string Authorities => Path.Combine(Folder, "authorities");

    /// <summary>The image as umoci unpacks it.</summary>
    public string Expected => Path.Combine(Folder, "expected", "rootfs");

    public async Task InitializeAsync()
    {
        Needs.Root();
        Needs.Installed("docker-registry", "umoci", "skopeo", "htpasswd", "setcap", "setfattr", "/bin/busybox");
        using X509Certificate2 own = DroneUnderTest.Signer.Issue("registry", "tests");
        await File.WriteAllTextAsync(Path.Combine(Folder, "server.crt"), own.ExportCertificatePem());
        await File.WriteAllTextAsync(Path.Combine(Folder, "server.key"), own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        await File.WriteAllTextAsync(Path.Combine(Folder, "registry.yaml"), $$$"""
            version: 0.1
            log: {accesslog: {disabled: true}}
            storage: {filesystem: {rootdirectory: {{{Folder}}}/blobs}}
            http: {addr: "127.0.0.1:0", tls: {certificate: {{{Folder}}}/server.crt, key: {{{Folder}}}/server.key}}
            auth: {htpasswd: {realm: tests, path: {{{Folder}}}/passwords}}
            """);
        await Script.RunAsync(Folder, $"htpasswd -cbB -C 4 passwords {User} {Password}\n{MakeImage}");
        await StartAsync();
        string trusted = Directory.CreateDirectory(Path.Combine(Authorities, Host)).FullName;
        await File.WriteAllTextAsync(Path.Combine(trusted, "ca.crt"), DroneUnderTest.Signer.Certificate.ExportCertificatePem());
        // Each goes to a repository of its own, because skopeo would reuse blobs in another compression.
        await Script.RunAsync(Folder, $$"""
            copy() { skopeo --insecure-policy copy -q --dest-cert-dir {{trusted}} --dest-creds {{User}}:{{Password}} \
              "${@:3}" "$1" "docker://{{Host}}/team/$2:1"; }
            skopeo --insecure-policy copy -q --dest-compress --dest-compress-format zstd oci:layout:1 dir:zstd-blobs
            grep -q tar+zstd zstd-blobs/manifest.json
            copy dir:zstd-blobs zstd --preserve-digests; copy oci:layout:1 gzip --preserve-digests; copy oci:layout:1 docker --format v2s2
            skopeo --insecure-policy copy -q oci:layout:1 docker-archive:saved.tar:local/saved:1
            """);
    }

    public async Task DisposeAsync()
    {
        _server?.Kill();
        if (_server is not null) await _server.WaitForExitAsync();
        FileTree.Delete(Folder);
    }

    public void Dispose() => _server?.Dispose();

    private async Task StartAsync()
    {
        var listening = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        string[] arguments = ["serve", Path.Combine(Folder, "registry.yaml")];
        Needs.Program("docker-registry");
        _server = Process.Start(new ProcessStartInfo("docker-registry", arguments) { RedirectStandardError = true })!;
        _server.ErrorDataReceived += (_, line) =>
        {
            if (Listening().Match(line.Data ?? "") is { Success: true } match) listening.TrySetResult(match.Groups[1].Value);
        };
        _server.BeginErrorReadLine();
        Host = await listening.Task.WaitAsync(Poll.Limit);
    }

    [GeneratedRegex(@"listening on (127\.0\.0\.1:\d+)")]
    private static partial Regex Listening();
}
