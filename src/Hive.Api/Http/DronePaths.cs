using Hive.Objects.Contracts;

namespace Hive.Api.Http;

/// <summary>Recognises the urgent calls of drones before they reach their endpoint.</summary>
internal static class DronePaths
{
    public const string Root = "/hive/v1/";

    /// <summary>Whether this path renews the session of a drone.</summary>
    public static bool IsRenewal(string path) =>
        path.StartsWith(Root + "drones/", StringComparison.Ordinal) && path.EndsWith("/renew", StringComparison.Ordinal);

    /// <summary>Whether this path takes a <see cref="ForkReport"/>.</summary>
    public static bool IsFork(string path) =>
        path.StartsWith(Root + "drones/", StringComparison.Ordinal) && path.EndsWith("/fork", StringComparison.Ordinal);
}
