using System.Net;
using Hive.EndToEnd.World;
using Xunit;

namespace Hive.Tests.Loops;

public sealed class HangingNftTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-nft-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Hanging_nft_delays_no_Ingress_and_is_killed_and_repeated()
    {
        Needs.Program("nft");
        int port = FreePorts.Take(1)[0];
        await using TestCluster cluster = await TestCluster.CreateAsync(
            Tool.Hive, new() { ["ingressHttpPort"] = port }, queens: 1, drones: 1, environment: await WriteStandInAsync());
        await cluster.StartAllAsync();
        await cluster.ApplyAsync("default", "{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{port: 54321}]}}");
        await Poll.UntilAsync(IsHanging, "nft hangs");

        await cluster.ApplyAsync("default", """
            {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web},
              spec: {defaultBackend: {service: {name: web, port: {number: 54321}}}}}
            """);

        await cluster.Client.UntilSaysAsync("/api/v1/nodes/drone-1", Objects.HiveIngress.PortsAnnotation);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using HttpResponseMessage answer = await http.GetAsync(new Uri($"http://127.0.0.1:{port}/"));
        // The route exists, and its Service has no pod.
        Assert.Equal((HttpStatusCode.ServiceUnavailable, true), (answer.StatusCode, IsHanging()));
        await Poll.UntilAsync(() => File.Exists(Path.Combine(_folder, "applied")), "the rules of the Service are in force");
        Assert.False(IsHanging());
    }

    private bool IsHanging() => Directory.Exists(Path.Combine(_folder, "hung"));

    /// <summary>Writes an nft that hangs the first time that it gets the Service's port. Returns the variables that select it.</summary>
    private async Task<Dictionary<string, string>> WriteStandInAsync()
    {
        string program = Path.Combine(_folder, "nft");
        await File.WriteAllTextAsync(program, """
            #!/bin/sh
            PATH=${PATH#*:}
            here=$(dirname "$0")
            rules=$(cat)
            case $rules in *54321*) service=yes;; esac
            [ -n "$service" ] && [ ! -L "$here/hung" ] && ln -s /proc/$$ "$here/hung" && exec sleep 600
            printf '%s\n' "$rules" | nft "$@" || exit
            [ -z "$service" ] || touch "$here/applied"
            """);
        File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return new() { ["PATH"] = $"{_folder}:{Environment.GetEnvironmentVariable("PATH")}" };
    }
}
