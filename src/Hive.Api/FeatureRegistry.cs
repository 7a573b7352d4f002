using Hive.Api.Drones;
using Hive.Api.History;
using Hive.Api.Http;
using Hive.Api.Rollbacks;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;

namespace Hive.Api;

/// <summary>Collects what <see cref="FeatureSet"/> add to the server, and offers what only the cluster itself has.</summary>
internal sealed class FeatureRegistry
{
    public required BranchTable Branches { get; init; }

    public required NodeSights Sights { get; init; }

    public required LaterEpochs LaterEpochs { get; init; }

    public required TimelineReader Timeline { get; init; }

    /// <summary>Each of their paths needs a row in <see cref="Authorization.Routes"/>, which has the rights of all paths.</summary>
    public List<IEndpoint> Endpoints { get; } = [];

    /// <summary>They start when the server listens, and stop before it closes.</summary>
    public List<BackgroundLoop> Loops { get; } = [];

    public List<IMetricsSource> Metrics { get; } = [];

    /// <summary>Each adds to the answer of a drone's renewal, and must be cheap.</summary>
    public List<Func<RenewAnswer, RenewAnswer>> RenewalNews { get; } = [];

    /// <summary>The server disposes these after its last request.</summary>
    public List<IDisposable> Owned { get; } = [];
}
