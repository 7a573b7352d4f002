using System.Text.Json.Serialization;

namespace Hive.Objects.Contracts;

/// <summary>A branch of the store's history whose leader was removed, or does not run.</summary>
/// <param name="LastRevision">The last revision of the branch that the store has.</param>
public sealed record GoneLeaderBranch(ulong Id, long LastRevision);

/// <summary>
/// Body of <c>POST /successors</c> on a drone's port. It tells a drone where the queens are, because all
/// queens that the drone knows may be gone.
/// </summary>
/// <param name="Queens">The Kubernetes API addresses of the running queens.</param>
public sealed record SuccessorNews(Uri[] Queens, GoneLeaderBranch[] Branches)
{
    public const string Path = "/successors";

    /// <summary>
    /// True if the last leader that a drone has seen is gone, and the sender has all writes that the drone
    /// has seen. A copy of that leader fails this check, because it runs with the leader's member id.
    /// </summary>
    public bool IsFromSuccessorOf(HistoryMark seen) =>
        Branches.Any(branch => branch.Id == seen.Branch && seen.Revision <= branch.LastRevision);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(SuccessorNews))]
public sealed partial class SuccessorJson : JsonSerializerContext;
