using Hive.Client.Connections;

namespace Hive.Context;

/// <summary>The cluster that a command talks to.</summary>
/// <param name="File">The client profile or kubeconfig that names it.</param>
/// <param name="Prefix">Added before every path, for a kubeconfig of a past state.</param>
internal sealed record Connection(ClientProfile Profile, string File, string Prefix = "")
{
    /// <summary>True if the user's token comes from a login at the cluster's provider.</summary>
    public bool NeedsLogin { get; init; }

    /// <summary>The file with the user's certificate. It stays when a profile completes a kubeconfig.</summary>
    public string CredentialFile { get; } = File;
}
