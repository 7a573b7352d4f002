using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Features.Upgrades;
using Hive.Hosting;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Certificates;
using Hive.Upgrades;
using Microsoft.Extensions.Logging.Abstractions;

namespace Hive.Installation.Upgrading;

/// <summary>A machine's calls to the queens and to its own members. It uses the certificate of its first member.</summary>
internal sealed class UpgradeLink : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly QueenAddresses _addresses;
    private readonly KubernetesClient _queens;
    private readonly HttpClient _direct;
    private readonly string _route;

    public UpgradeLink(UpgradeMember self)
    {
        CertificateFolder certificates = ClusterCertificates.FolderOf(Cluster);
        var credentials = new ClientCredentials(certificates.LoadAuthority(), certificates.Load(self.Name));
        _addresses = self.IsQueen
            ? new QueenAddresses([new Uri("https://" + Cluster.FindQueen(self.Name).Api)])
            : new KnownQueens(Cluster, Path.Combine(Cluster.DataFolder, self.Name), NullLogger.Instance).Addresses;
        _queens = new KubernetesClient(new QueenPool(_addresses, credentials));
        _direct = new HttpClient(ClientHandlers.Create(credentials)) { Timeout = Patience };
        _route = self.IsQueen ? "/hive/v1/upgrade" : $"/hive/v1/drones/{self.Name}/upgrade";
    }

    public ClusterFile Cluster { get; } = ClusterOption.Load(InstalledPaths.ClusterFile);

    /// <exception cref="UpgradeException">No queen has sent the list.</exception>
    public async Task<T[]> ListAsync<T>(string path, CancellationToken cancellation) where T : HiveObject, new()
    {
        ApiAnswer answer = await _queens.GetAsync(path, cancellation);
        if (!answer.Ok) throw new UpgradeException($"the queens do not list {path}: {answer.Message}");
        IEnumerable<JsonNode> items = (answer.Body?["items"] as JsonArray ?? []).OfType<JsonNode>();
        return [.. items.Select(item => HiveJson.Read<T>(HiveJson.WriteNode(item)).Value).OfType<T>()];
    }

    /// <exception cref="UpgradeException">No queen has made the change.</exception>
    public async Task CordonAsync(string node, bool isCordoned, CancellationToken cancellation)
    {
        var patch = new JsonObject { ["spec"] = new JsonObject { ["unschedulable"] = isCordoned } };
        ApiAnswer answer = await _queens.PatchAsync($"/api/v1/nodes/{node}", patch, KubernetesClient.MergePatch, cancellation);
        if (!answer.Ok) throw new UpgradeException($"the queens do not change the cordon of the node {node}: {answer.Message}");
    }

    /// <summary>Asks as a drone for the names of all queens. Returns null if they are unknown.</summary>
    public async Task<string[]?> AskQueensAsync(CancellationToken cancellation)
    {
        ApiAnswer answer = await _queens.GetAsync(_route, cancellation);
        return answer.Ok ? QueenNamesAnswer.Read(answer.Body).Queens : null;
    }

    /// <summary>Returns null if no queen has answered.</summary>
    public async Task<MachineOrder?> ReportAsync(MachineReport report, CancellationToken cancellation)
    {
        ApiAnswer answer = await _queens.RepeatAsync(
            _route + "/report", JsonSerializer.SerializeToNode(report, UpgradeJson.Default.MachineReport)!, Patience, cancellation);
        if (!answer.Ok) Console.WriteLine($"the queens have not taken the report: {answer.Message}");
        MachineOrder? order = answer.Ok ? answer.Body.Deserialize(UpgradeJson.Default.MachineOrder) : null;
        if (order?.Sources is [_, ..] sources) _addresses.Learn([.. sources.Select(source => new Uri(source))]);
        return order;
    }

    /// <summary>Tries each queen, because the command may have reached only some.</summary>
    public async Task FetchAsync(Executable program, string path, CancellationToken cancellation)
    {
        List<string> problems = [];
        foreach (Uri queen in _addresses.Known)
        {
            File.Delete(path);
            try
            {
                await using Stream body = await _direct.GetStreamAsync(new Uri(queen, $"{_route}/programs/{program.Digest}"), cancellation);
                await ProgramCopy.WriteAsync(body, program, path, cancellation);
                return;
            }
            catch (Exception failure) when (IsOfCall(failure, cancellation))
            {
                problems.Add($"{queen.Authority}: {failure.Message}");
            }
        }
        throw new UpgradeException($"cannot fetch the program: {string.Join("; ", problems)}");
    }

    /// <summary>Asks a member's own process. A queen must have applied all that is committed, and a drone must have a session.</summary>
    /// <returns>Null if it is healthy.</returns>
    public async Task<string?> ProblemOfAsync(UpgradeMember member, CancellationToken cancellation)
    {
        var check = new Uri(member.IsQueen
            ? $"https://{Cluster.FindQueen(member.Name).Api}/readyz?linearizable=true"
            : $"http://{Cluster.FindDrone(member.Name).Listen}/readyz");
        try
        {
            string answer = await _direct.GetStringAsync(check, cancellation);
            return member.IsQueen || answer.Contains("\"READY\"", StringComparison.Ordinal) ? null : $"{member.Name}: is not ready";
        }
        catch (Exception failure) when (IsOfCall(failure, cancellation))
        {
            return $"{member.Name}: {failure.Message}";
        }
    }

    public void Dispose()
    {
        _queens.Dispose();
        _direct.Dispose();
    }

    private static bool IsOfCall(Exception failure, CancellationToken cancellation) =>
        failure is HttpRequestException or IOException or OperationCanceledException && !cancellation.IsCancellationRequested;
}
