using Hive.Objects.Contracts;
using Hive.Operations;

namespace Hive.Simulation.Operations;

/// <summary>The users who begin operations. One may lose its credential or its role, and then another takes its place.</summary>
internal sealed class SimAccounts
{
    public const string NotInRole = "the drainer may not read that";

    private readonly HashSet<string> _revoked = [];
    private readonly HashSet<string> _withoutRole = [];
    private int _number = 1;

    /// <summary>Its role may only cordon, list pods and evict.</summary>
    public static OperationCreator Drainer { get; } = new(new DelegatedUser("drainer", [], "", []), []);

    /// <summary>The user who has all rights now.</summary>
    public OperationCreator Present => new(new DelegatedUser($"user-{_number}", [], "", []), []);

    public string? FindRevocation(OperationCreator creator) => _revoked.Contains(creator.User.Name) ? "the credential was revoked" : null;

    public bool LacksRole(OperationCreator creator) => _withoutRole.Contains(creator.User.Name);

    public void ReplaceUser(bool revokesCredential)
    {
        (revokesCredential ? _revoked : _withoutRole).Add(Present.User.Name);
        _number++;
    }
}
