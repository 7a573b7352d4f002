using System.Text.Json.Nodes;

namespace Hive.Transfer.Copying;

internal enum CopyAction
{
    Create,

    /// <summary>An interrupted copy has created the object. It still lacks its status, owners or field managers.</summary>
    Finish,

    Replace,

    Delete,

    /// <summary>The cluster has the object already.</summary>
    Keep,

    /// <summary>The cluster has the object with other content, which stays.</summary>
    KeepOther,

    /// <summary>The cluster makes such objects itself.</summary>
    Derive,

    /// <summary>The object is left out on purpose. The note says why.</summary>
    Leave,

    /// <summary>The object needs another one, which is refused.</summary>
    Wait,

    Refuse,
}

/// <summary>An object that loses a reference to an owner, so that it is not collected with that owner.</summary>
internal sealed record FreedObject(SavedObject Dependent, SavedObject Owner);

/// <summary>What a plan does with one object, and what follows from that.</summary>
/// <param name="Saved">Null for an object that was created later.</param>
/// <param name="Present">Null if the cluster lacks the object.</param>
internal sealed record CopyStep(CopyAction Action, SavedObject? Saved, SavedObject? Present, string Note = "")
{
    public SavedObject Object => Saved ?? Present!;

    /// <summary>The present object with the saved content, if the two differ.</summary>
    public JsonObject? Next { get; init; }

    /// <summary>The claim is bound to the volume that it had in this cluster.</summary>
    public bool TakesFormerVolume { get; init; }

    /// <summary>Why the claim gets an empty volume in place of its former one. Null if it does not.</summary>
    public string? LostVolume { get; init; }

    /// <inheritdoc cref="GuardedWorkloads"/>
    public bool IsGuarded { get; init; }

    /// <summary>These are freed before the step is sent.</summary>
    public IReadOnlyList<FreedObject> Frees { get; init; } = [];

    /// <summary>What is gone after a deletion, with the object itself. Or the pods and Jobs that a changed workload may replace.</summary>
    public IReadOnlyList<SavedObject> Ends { get; init; } = [];

    public bool Changes => Action <= CopyAction.Delete;

    /// <summary>True if the step was planned with the cluster's claims in view, because it could cause their deletion.</summary>
    public bool TouchesClaims => Action == CopyAction.Delete || (Action == CopyAction.Replace && Object.IsWorkload);

    /// <summary>The rights that the step gives, in words. Null if it gives none.</summary>
    public string? Grant => Action is CopyAction.Create or CopyAction.Replace ? GrantedRights.Of(Saved!, Present) : null;

    /// <summary>This step without any effect.</summary>
    public CopyStep Stopped(CopyAction action, string why = "") => new(action, Saved, Present, why);
}
