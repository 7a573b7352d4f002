using System.Text;
using Hive.Api.Storage;
using Hive.Api.Tunnels;
using Hive.Diagnoses;
using Hive.Objects;

namespace Hive.Features.Diagnoses;

/// <summary>Adds the last lines of running containers to a report. The rules have checked the caller's right to them.</summary>
internal sealed class RunningLogs(ObjectStorage storage, DroneDialer dialer, TimeProvider time)
{
    private const int MostLogs = 10, MostBytes = 16 << 10;

    /// <summary>A silent drone delays the report at most this long.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public async Task<Report> CompleteAsync(Report report, CancellationToken cancellation)
    {
        Diagnosis[] diagnoses = [.. report.Diagnoses];
        async Task AddLinesAsync(int index)
        {
            Diagnosis diagnosis = diagnoses[index];
            string? log = await ReadAsync(diagnosis.Log!, cancellation);
            IEnumerable<string> lines = log is null ? ["its drone has not sent its last lines"] : RunningLog.EvidenceOf(log);
            diagnoses[index] = diagnosis with { Evidence = [.. diagnosis.Evidence, .. lines] };
        }

        IEnumerable<int> wanted = Enumerable.Range(0, diagnoses.Length).Where(index => diagnoses[index].Log is not null);
        await Task.WhenAll(wanted.Take(MostLogs).Select(AddLinesAsync));
        return report with { Diagnoses = diagnoses };
    }

    /// <summary>Returns null if the drone refuses, or does not answer in time.</summary>
    private async Task<string?> ReadAsync(RunningLog log, CancellationToken cancellation)
    {
        Node? node = storage.Find<Node>(storage.Local, "", log.Node)?.Value;
        if (node is null || DroneAddress.Of(node) is not { } drone) return null;
        string container = string.Join('/', new[] { log.Namespace, log.Pod, log.Container }.Select(Uri.EscapeDataString));
        string path = $"/containerLogs/{container}?tailLines={DiagnosisLimits.Lines}&limitBytes={MostBytes}";
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            using HttpResponseMessage answer = await dialer.SendAsync(HttpMethod.Get, drone, path, null, ending.Token);
            if (!answer.IsSuccessStatusCode) return null;
            await answer.Content.LoadIntoBufferAsync(MostBytes, ending.Token);
            return Encoding.UTF8.GetString(await answer.Content.ReadAsByteArrayAsync(ending.Token));
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested
            && failure is HttpRequestException or IOException or OperationCanceledException)
        {
            return null;
        }
    }
}
