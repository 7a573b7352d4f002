using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Authorization;

/// <summary>
/// The decisions that allowed a request. They are made again when the store has changed, so that a
/// revoked credential or binding also ends the requests that are in progress.
/// </summary>
internal sealed class RevocablePermit(ApiRequest request, AccessRequest access, Authorizer authorizer, KeyValueStore store)
    : IPermit
{
    private readonly Caller _caller = request.Authenticated ?? request.User, _user = request.User;
    private readonly bool _isLoopback = request.IsLoopback;
    private readonly AccessRequest? _subject = request.Subject?.Access;
    private long _allowedAt = request.JudgedAt.Value;

    /// <summary>False for administrators and queens, whose certificates nothing revokes.</summary>
    public bool CanBeRevoked => _caller.Credential is not null || !_caller.IsSuperuser || !_user.IsSuperuser;

    private bool IsLoggedOut => _caller.Credential?.LoggedOut is { IsCompleted: true };

    /// <summary>Decides about the path, and then about the object that it names. Returns the last decision.</summary>
    public (AccessRequest Judged, AccessVerdict Verdict) Decide()
    {
        AccessVerdict verdict = authorizer.Decide(_user, access, _isLoopback);
        return verdict.Allowed && _subject is not null ? (_subject, authorizer.Decide(_user, _subject)) : (access, verdict);
    }

    public StatusError? Revocation() =>
        IsLoggedOut || (CanBeRevoked && store.Revision.Value != Volatile.Read(ref _allowedAt)) ? Judge() : null;

    public async Task<StatusError> UntilRevokedAsync(CancellationToken cancellation)
    {
        var wake = new WakeSignal();
        Revision next = store.Revision.Next;
        Watcher[] watchers = [.. (_caller.Credential?.Keys ?? []).Select(
            key => store.Watches.Open(new WatchQuery(KeySpace.Bytes(key), default, next), wake.Set))];
        try
        {
            Task woken = wake.WaitAsync(cancellation).AsTask();
            while (true)
            {
                Task roles = authorizer.RolesChanged;
                foreach (Watcher watcher in watchers)
                {
                    while (watcher.TryTake(1 << 20, out _))
                    {
                        // The decision is made with the current state.
                    }
                }
                if (Judge() is { } revoked) return revoked;
                if (await Task.WhenAny(roles, _caller.Credential?.LoggedOut ?? roles, woken) != woken) continue;
                await woken;
                woken = wake.WaitAsync(cancellation).AsTask();
            }
        }
        finally
        {
            foreach (Watcher watcher in watchers) watcher.Dispose();
        }
    }

    public long OldestRevision()
    {
        AccessRequest read = _subject ?? access;
        if (read.Namespace.Length == 0 || authorizer.Decide(_user, read with { Namespace = "" }).Allowed) return 0;
        StoreSnapshot now = store.Snapshot();
        string key = ObjectStorage.KeyOf(KindOf<Namespace>.Definition, "", read.Namespace);
        return (now.Get(KeySpace.Bytes(key))?.CreateRevision ?? now.Revision).Value;
    }

    private StatusError? Judge()
    {
        if (IsLoggedOut) return StatusErrors.Unauthorized;
        long revision = store.Revision.Value;
        if (_caller.Credential?.Revocation(store.Snapshot()) is { } revoked) return revoked;
        foreach (AccessRequest assumed in request.Assumed)
        {
            if (!authorizer.IsGrantedByRole(_caller, assumed)) return assumed.Forbidden(_caller.Name);
        }
        if (Decide() is (var judged, { Allowed: false } verdict)) return judged.Forbidden(_user.Name, verdict.Why);
        Volatile.Write(ref _allowedAt, revision);
        return null;
    }
}
