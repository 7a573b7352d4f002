using System.Text.Json.Serialization;

namespace Hive.Objects.Contracts;

/// <summary>A branch of the store's history whose leader is no member any more.</summary>
/// <param name="LastRevision">The last revision of the branch that the store has.</param>
public sealed record RemovedLeaderBranch(ulong Id, long LastRevision);

/// <summary>
/// Body of <c>POST /successors</c> on a drone's port. It tells a drone where the queens are, after the
/// queens that the drone knows were replaced in its absence.
/// </summary>
/// <param name="Queens">The Kubernetes API addresses of the running queens.</param>
public sealed record SuccessorNews(Uri[] Queens, RemovedLeaderBranch[] Branches)
{
    public const string Path = "/successors";

    /// <summary>
    /// True if the sender has removed the leader that made this mark, and has all writes up to the mark.
    /// A copy of a queen fails this check, because it still has the original's member id.
    /// </summary>
    public bool Continues(HistoryMark seen) =>
        Branches.Any(branch => branch.Id == seen.Branch && seen.Revision <= branch.LastRevision);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(SuccessorNews))]
public sealed partial class SuccessorJson : JsonSerializerContext;
