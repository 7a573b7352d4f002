using System.Text.Json.Nodes;
using Hive.Commands.Health;
using Hive.Store;

namespace Hive.Doctor;

/// <summary>Checks how much of its quota the store uses.</summary>
internal sealed class StoreCheck : ICheck
{
    public async Task<IReadOnlyList<Finding>> LookAsync(Patient patient, CancellationToken cancellation)
    {
        if (patient.Profile is null) return [];
        JsonArray queens = await StatusCommand.QueensAsync(patient.Profile, cancellation);
        if (StoreReport.Of(queens) is not { } report) return [];
        Verdict verdict = report.IsFull ? Verdict.Bad : report.Space.Level == SpaceLevel.Low ? Verdict.Warning : Verdict.Ok;
        return [new Finding("store", verdict, report.Found, report.Advice)];
    }
}
