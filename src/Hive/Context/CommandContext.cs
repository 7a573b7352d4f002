using System.CommandLine;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Terminal;

namespace Hive.Context;

/// <summary>
/// Common functions of all client commands: the profile, the namespace, and error messages.
/// </summary>
internal sealed class CommandContext
{
    /// <summary>Exit code if the server refused the request or could not be reached.</summary>
    public const int Failed = 1;

    /// <summary>Exit code for an invalid command line or file.</summary>
    public const int Misused = 2;

    /// <summary>Exit code of an interrupted command: 128 + SIGINT, as in shells.</summary>
    public const int Interrupted = 130;

    public static readonly Option<string?> Namespace = new("--namespace", "-n") { Description = "Namespace" };
    public static readonly Option<bool> AllNamespaces = new("--all-namespaces", "-A") { Description = "All namespaces" };

    private const int ChangeIdLength = 12;

    private readonly KubernetesClient? _client;

    /// <param name="client">Null if the cluster is only a store.</param>
    public CommandContext(ClientProfile profile, string profileFile, KubernetesClient? client)
    {
        ProfileFile = profileFile;
        Settings = profile;
        _client = client;
    }

    public ClientProfile Settings { get; }

    /// <summary>The file of <see cref="Settings"/>. Empty if a larger command created them.</summary>
    public string ProfileFile { get; }

    /// <exception cref="UsageException">The cluster is only a store.</exception>
    public KubernetesClient Client => _client ?? throw NoKubernetes(ProfileFile);

    public bool IsStoreOnly => _client is null;

    /// <summary>
    /// Runs a client command. Connects to the cluster, and converts errors to a one-line message
    /// and an exit code.
    /// </summary>
    public static Task<int> RunAsync(ParseResult parsed, Func<CommandContext, Task<int>> command) =>
        RunOnStoreAsync(parsed, context => context.IsStoreOnly ? throw NoKubernetes(context.ProfileFile) : command(context));

    /// <summary>As <see cref="RunAsync"/>, for a command that also works if the cluster is only a store.</summary>
    public static Task<int> RunOnStoreAsync(ParseResult parsed, Func<CommandContext, Task<int>> work) => ErrorEdge.RunAsync(async () =>
    {
        Connection chosen = ClusterChoice.Of(parsed);
        (ClientProfile profile, string file, string prefix) = chosen;
        profile = profile with { ChecksQueens = true };
        string? expiry = ProfileExpiry.FindWarning(profile, chosen.CredentialFile, TimeProvider.System.GetUtcNow());
        if (expiry is not null) ConsoleReporter.Instance.Warn(expiry);
        if (chosen.NeedsLogin) profile = profile with { Token = await LoginSession.TokenAsync(profile) };
        using KubernetesClient? client = profile.Queens.Count == 0 ? null : KubernetesClient.Connect(profile, prefix);
        client?.ChangeId = Guid.NewGuid().ToString("N")[..ChangeIdLength];
        return await work(new CommandContext(profile, file, client));
    });

    /// <summary>Runs a step of a larger command with an existing profile.</summary>
    public static async Task<int> WithAsync(ClientProfile profile, Func<CommandContext, Task<int>> step)
    {
        using KubernetesClient client = KubernetesClient.Connect(profile);
        return await step(new CommandContext(profile, "", client));
    }

    /// <summary>The namespace that a command works in.</summary>
    public string NamespaceOf(ParseResult parsed) => parsed.GetValue(Namespace) ?? Settings.Namespace;

    /// <summary>All resources of the cluster.</summary>
    /// <exception cref="UsageException">No queen answered.</exception>
    public async Task<ResourceCatalog> CatalogAsync(CancellationToken cancellation)
    {
        (ResourceCatalog? catalog, ApiAnswer? failure) = await ResourceCatalog.LearnAsync(Client, cancellation);
        return catalog ?? throw new UsageException(
            $"cannot get the list of resource types: {failure?.Message}. Check with `hive status` whether the cluster is running");
    }

    /// <summary>Finds a resource by any of its names.</summary>
    /// <exception cref="UsageException">The cluster has no such resource.</exception>
    public async Task<ApiResource> ResourceAsync(string word, CancellationToken cancellation)
    {
        ResourceCatalog catalog = await CatalogAsync(cancellation);
        return catalog.Find(word) ?? throw new UsageException(
            $"the server has no resource type \"{word}\"; it has: {string.Join(", ", catalog.Resources.Select(r => r.Plural).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))}");
    }

    /// <summary>Prints why a request failed, in kubectl's format.</summary>
    /// <param name="what">Name of the object, for errors that do not contain it.</param>
    public static int Complain(ApiAnswer answer, string what)
    {
        string refused = answer.Reason.Length > 0 ? $" ({answer.Reason}): " : $": {what}{(what.Length > 0 ? ": " : "")}";
        Output.Error($"Error from server{refused}{answer.Message}");
        return Failed;
    }

    /// <summary>Prints the server's warnings, as kubectl does.</summary>
    public static void ShowWarnings(ApiAnswer answer)
    {
        foreach (string warning in answer.Warnings) Console.Error.WriteLine($"Warning: {warning}");
    }

    private static UsageException NoKubernetes(string profile) => new(
        $"this command needs the Kubernetes API, and the cluster of {profile} is only a store. "
        + "It has the commands kv, status, member, snapshot and archive");
}
