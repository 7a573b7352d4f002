using System.Collections.Immutable;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Aggregation;

/// <summary>The result of this queen's last check of an extension server.</summary>
/// <param name="Problem">Null if the server answers.</param>
/// <param name="Reason">One word for the problem, as in Kubernetes.</param>
/// <param name="OpenApiHash">Changes with the server's schema. Empty if there is none for the group
/// version.</param>
public sealed record ExtensionState(string Uid, string Reason, string? Problem, APIResourceList Resources, string OpenApiHash = "");

/// <summary>Group versions served by other servers: APIServices that name a Service.</summary>
public sealed class ExtensionServers : IDisposable
{
    private static readonly KindDefinition Services = KindOf<APIService>.Definition;

    private readonly Published<IReadOnlyList<APIService>> _services;

    public ExtensionServers(IQueen queen, ObjectStorage storage) => _services = new Published<IReadOnlyList<APIService>>(
        queen, [Services.StoragePrefix("")], at => [.. storage.Scan<APIService>(at, "").Where(service => service.Spec.Service is not null)
            .OrderByDescending(service => service.Spec.GroupPriorityMinimum)]);

    /// <summary>All of them, by the priority of their groups.</summary>
    public IReadOnlyList<APIService> All => _services.Current;

    /// <inheritdoc cref="Published{T}.Changed"/>
    public Task Changed => _services.Changed;

    /// <summary>Results by the name of the APIService. Set by <see cref="ExtensionMonitor"/>.</summary>
    public ImmutableDictionary<string, ExtensionState> States { get; set; } = ImmutableDictionary<string, ExtensionState>.Empty;

    /// <summary>Null if Hive serves the group version itself, or if no server is registered for it.</summary>
    public APIService? Find(string group, string version) =>
        All.FirstOrDefault(service => service.Spec.Group == group && service.Spec.Version == version);

    /// <summary>Null if the server was not checked yet, or if the APIService was replaced.</summary>
    public ExtensionState? StateOf(APIService service) =>
        States.GetValueOrDefault(service.Metadata.Name) is { } state && state.Uid == service.Metadata.Uid ? state : null;

    public void Dispose() => _services.Dispose();
}
