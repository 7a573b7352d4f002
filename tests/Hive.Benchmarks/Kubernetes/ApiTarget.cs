using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using Hive.TestKit;

namespace Hive.Benchmarks.Kubernetes;

/// <summary>A cluster that serves the Kubernetes API: where, to whom, and its processes.</summary>
internal sealed class ApiTarget(
    string name, IReadOnlyList<Uri> servers, X509Certificate2 administrator, IReadOnlyList<int> processes, IAsyncDisposable owner)
        : IAsyncDisposable
{
    public string Name => name;
    public IReadOnlyList<int> Processes => processes;

    /// <summary>Three queens with their default settings.</summary>
    public static async Task<ApiTarget> StartHiveAsync(string name, string program)
    {
        var cluster = await TestCluster.CreateAsync(program, [], queens: 3, drones: 0);
        try
        {
            await cluster.StartAllAsync();
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
        var certificate = X509Certificate2.CreateFromPemFile(cluster.Profile.CertificateFile!, cluster.Profile.KeyFile);
        return new ApiTarget(name, [.. cluster.Queens.Select(cluster.Api)], certificate,
            [.. cluster.Queens.Select(cluster.ProcessId)], cluster);
    }

    /// <summary>A client with a connection of its own, as a program that uses client-go has. Clients are spread over the servers.</summary>
    public HttpClient Connect(int number, string accept = "application/json")
    {
        var handler = new SocketsHttpHandler { UseProxy = false, AutomaticDecompression = DecompressionMethods.None };
        // Who answers does not matter to a measurement on loopback.
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
        handler.SslOptions.ClientCertificates = [administrator];
        handler.SslOptions.LocalCertificateSelectionCallback = (_, _, _, _, _) => administrator;
        var client = new HttpClient(handler)
        {
            BaseAddress = servers[number % servers.Count],
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Timeout = TimeSpan.FromMinutes(2),
        };
        client.DefaultRequestHeaders.Accept.Add(MediaTypeWithQualityHeaderValue.Parse(accept));
        return client;
    }

    /// <summary>Processor time of all processes so far, and the memory that they hold.</summary>
    public (TimeSpan Processor, double Mebibytes) Usage()
    {
        var (time, bytes) = (TimeSpan.Zero, 0L);
        foreach (var id in processes)
        {
            using var process = Process.GetProcessById(id);
            time += process.TotalProcessorTime;
            bytes += process.WorkingSet64;
        }
        return (time, bytes / 1048576.0);
    }

    public async ValueTask DisposeAsync()
    {
        administrator.Dispose();
        await owner.DisposeAsync();
    }
}
