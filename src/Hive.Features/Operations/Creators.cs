using System.Security.Cryptography;
using System.Text;
using Hive.Api.Authentication.Oidc;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Operations;
using Hive.Store;

namespace Hive.Features.Operations;

/// <summary>Records who has asked for an operation, and tells later whether that caller's credential still holds.</summary>
internal static class Creators
{
    private const string Binder = "system:serviceaccount:kube-system:persistent-volume-binder";

    /// <summary>For work that no user is responsible for.</summary>
    public static readonly OperationCreator Cluster = new(new DelegatedUser(Binder, [Caller.Masters, Caller.Authenticated], "", []), []);

    public static OperationCreator Of(ApiRequest request, StoreSnapshot at)
    {
        Caller caller = request.Authenticated ?? request.User;
        CredentialKey[] keys = [.. (caller.Credential?.Keys ?? []).Select(key => new CredentialKey(key, FingerprintOf(at, key)))];
        var creator = new OperationCreator(request.User.AsDelegated(), keys);
        if (request.Assumed.Count == 0) return creator;

        return creator with { Impersonator = caller.AsDelegated(), Assumed = [.. request.Assumed.Select(RightOf)] };
    }

    /// <summary>Says why the creator may do nothing any more. Returns null if the credential holds. Its expiry does not count.</summary>
    public static string? FindRevocation(OperationCreator creator, StoreSnapshot at, Authorizer authorizer)
    {
        string name = (creator.Impersonator ?? creator.User).Name;
        if (creator.Credential.Any(one => FingerprintOf(at, one.Key) != one.Fingerprint)) return $"the credential of {name} was revoked";
        if (creator.Impersonator is null) return null;

        Caller caller = Caller.Of(creator.Impersonator);
        bool mayImpersonate = (creator.Assumed ?? []).All(right => authorizer.IsGrantedByRole(caller, RequestOf(right)));
        return mayImpersonate ? null : $"{name} may no longer act as {creator.User.Name}";
    }

    private static ImpersonationRight RightOf(AccessRequest one) =>
        new(one.Verb, one.Group, one.Resource, one.Subresource, one.Namespace, one.Name);

    private static AccessRequest RequestOf(ImpersonationRight one) =>
        new(one.Verb, one.Group, one.Resource, one.Subresource, one.Namespace, one.Name);

    /// <summary>A token ends with its objects. A login ends when the settings of logins change.</summary>
    private static string FingerprintOf(StoreSnapshot at, string key)
    {
        if (key != HiveKeys.Settings) return $"{at.Get(KeySpace.Bytes(key))?.CreateRevision}";
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{IdTokens.RulesAt(at)}")));
    }
}
