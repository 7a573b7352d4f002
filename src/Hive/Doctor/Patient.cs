using Hive.Client.Connections;
using Hive.Commands.Health;
using Hive.Configuration;

namespace Hive.Doctor;

/// <summary>The input of the checks.</summary>
/// <param name="Cluster">Null if there is no cluster file.</param>
/// <param name="Profile">Null if this user has no cluster profile.</param>
internal sealed record Patient(ClusterFile? Cluster, ClientProfile? Profile)
{
    /// <summary>The current or future data folder.</summary>
    public string DataFolder => Cluster?.DataFolder ?? Directory.GetCurrentDirectory();

    /// <summary>The data folder, or the nearest folder above it if it does not exist yet.</summary>
    public string ExistingFolder
    {
        get
        {
            string folder = DataFolder;
            while (!Directory.Exists(folder)) folder = Path.GetDirectoryName(folder) ?? "/";
            return folder;
        }
    }
}

/// <summary>Checks one requirement of Hive. Changes nothing, and takes some seconds at most.</summary>
internal interface ICheck
{
    Task<IReadOnlyList<Finding>> LookAsync(Patient patient, CancellationToken cancellation);
}
