using System.Text.Json.Nodes;
using Hive.Commands.Health;

namespace Hive.Doctor;

/// <summary>Checks that snapshots and backups are made.</summary>
internal sealed class BackupCheck : ICheck
{
    public async Task<IReadOnlyList<Finding>> LookAsync(Patient patient, CancellationToken cancellation)
    {
        if (patient.Profile is not { } profile) return [];
        JsonArray queens = await StatusCommand.QueensAsync(profile, cancellation);
        return [.. (await BackupReport.ReadAsync(profile, queens, cancellation)).Findings(isStoreOnly: profile.Queens.Count == 0)];
    }
}
