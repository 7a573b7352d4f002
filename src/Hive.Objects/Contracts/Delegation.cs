namespace Hive.Objects.Contracts;

/// <summary>A queen's request in the name of a user, for a step of an operation. Only a queen may send it.</summary>
/// <param name="Term">The request has an effect only in this term of the leader.</param>
public sealed record Delegation(DelegatedUser User, ulong Term)
{
    /// <summary>The header has this record as JSON in base64. The headers of impersonation cannot carry every name.</summary>
    public const string Header = "Hive-Delegation";
}

public sealed record DelegatedUser(string Name, IReadOnlyList<string> Groups, string Uid, IReadOnlyList<UserExtra> Extra);

public sealed record UserExtra(string Key, string Value);
