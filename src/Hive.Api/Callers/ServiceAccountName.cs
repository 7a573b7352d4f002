using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace Hive.Api.Callers;

/// <summary>The user name of a service account: <c>system:serviceaccount:NAMESPACE:NAME</c>.</summary>
public sealed record ServiceAccountName(string Namespace, string Name)
{
    private const string Prefix = "system:serviceaccount:";

    public string User => $"{Prefix}{Namespace}:{Name}";

    public ImmutableArray<string> Groups => ["system:serviceaccounts", $"system:serviceaccounts:{Namespace}", Caller.Authenticated];

    public static bool TryParse(string user, [NotNullWhen(true)] out ServiceAccountName? account)
    {
        account = user.StartsWith(Prefix, StringComparison.Ordinal) && user[Prefix.Length..]
            .Split(':') is [{ Length: > 0 } space, { Length: > 0 } name]
            ? new ServiceAccountName(space, name)
            : null;
        return account is not null;
    }
}
