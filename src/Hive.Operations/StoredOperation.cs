namespace Hive.Operations;

/// <summary>An operation in the store.</summary>
/// <param name="Epoch">The cluster's epoch at its start. After a restore or a recovery, the work may no longer be wanted.</param>
public sealed record StoredOperation(OperationRecord Record, OperationCreator Creator, long Epoch)
{
    /// <summary>Rises with each change that a user makes. The leader then interrupts the present step.</summary>
    public int Generation { get; init; }
}

/// <summary>The user with whose present rights the steps run.</summary>
/// <param name="Credential">The keys of the store on which the user's credential depends.</param>
/// <param name="Impersonator">The caller who has acted as that user. Null if the user has called.</param>
/// <param name="Assumed">The rights that the impersonator needs.</param>
public sealed record OperationCreator(
    DelegatedUser User, IReadOnlyList<CredentialKey> Credential, DelegatedUser? Impersonator = null,
    IReadOnlyList<ImpersonationRight>? Assumed = null);

/// <param name="Fingerprint">Changes when the credential is revoked.</param>
public sealed record CredentialKey(string Key, string Fingerprint);

public sealed record ImpersonationRight(string Verb, string Group, string Resource, string Subresource, string Namespace, string Name);
