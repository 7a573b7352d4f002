using Hive.Api.Documents;
using Hive.Api.History;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Queen;

namespace Hive.Api.Encryption;

/// <summary>
/// <c>/hive/v1/encryption</c>: the encryption keys of this queen. `hive encryption` calls it on
/// each queen, because keys are never written to the replicated log. Otherwise a backup would
/// contain them.
/// </summary>
public sealed class EncryptionEndpoint(
    IQueen queen, StorageCodec codec, IEncryptionKeyFile? file, SecretRewriter rewriter, TimelineKeeper? timeline) : IEndpoint
{
    private const string Root = "/hive/v1/encryption";

    private readonly Lock _gate = new();

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path != Root && !request.Path.StartsWith(Root + "/", StringComparison.Ordinal)) return false;
        string[] parts = request.Path[Root.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries);
        StatusError? error = parts switch
        {
            [] when request.IsMethod("GET") => await DescribeAsync(request),
            _ when !request.IsMethod("POST") => StatusErrors.MethodNotAllowed,
            ["keys"] => await AddAsync(request),
            ["keys", var name, "use"] => await ChangeAsync(request,
                keys => keys.Find(name) is null
                    ? StatusErrors.NotFound("keys", "", name)
                    : new Outcome<EncryptionKeys>(keys.WritingWith(name))),
            ["keys", var name, "forget"] => await ForgetAsync(request, name),
            ["rewrite"] => await AnswerAsync(request, await rewriter.RewriteAsync(request.Cancellation)),
            _ => StatusErrors.NoSuchResource,
        };
        if (error is not null) await request.RefuseAsync(error);
        return true;
    }

    private async ValueTask<StatusError?> DescribeAsync(ApiRequest request)
    {
        if (!(await rewriter.CountAsync(request.Cancellation)).TryGet(out SortedDictionary<string, int>? objects, out StatusError? error))
        {
            return error;
        }
        await request.AnswerLineAsync(200, new EncryptionAnswer(codec.Keys.Writing?.Name, [.. codec.Keys.All.Select(key => key.Name)],
            objects, queen.Status.Members.Length));
        return null;
    }

    private async ValueTask<StatusError?> AddAsync(ApiRequest request)
    {
        if (!(await request.ReadBodyAsync()).TryGet(out byte[]? bytes, out StatusError? error)) return error;
        if (!EndpointJson.Read<EncryptionKeyBody>(bytes).TryGet(out EncryptionKeyBody? body, out error)) return error;
        EncryptionKeys parsed = EncryptionKeys.Parse($"{body.Name} {body.Key}", out string? problem);
        if (problem is not null || parsed.All is not [var key])
        {
            return StatusErrors.BadRequest(
                $"a key needs a name of letters, digits, '-', '_' and '.', and {EncryptionKey.Bytes} bytes in base64");
        }
        return await ChangeAsync(request, keys => keys.Find(key.Name) is { } present && present.Base64 != key.Base64
            ? StatusErrors.BadRequest($"another key already has the name {key.Name}")
            : new Outcome<EncryptionKeys>(keys.With(key)));
    }

    private async ValueTask<StatusError?> ForgetAsync(ApiRequest request, string name)
    {
        if (!(await rewriter.CountAsync(request.Cancellation)).TryGet(out SortedDictionary<string, int>? objects, out StatusError? error))
        {
            return error;
        }
        if (objects.GetValueOrDefault(name) is > 0 and var used)
        {
            return StatusErrors.BadRequest(
                $"{used} objects need the key {name}; `hive encryption rewrite` encrypts them with the current key");
        }
        // The timeline encrypts its Secrets with the current key as soon as that has changed.
        if (timeline is not null && !await timeline.SettleAsync(timeline.Limits.DiskTimeout, request.Cancellation))
        {
            if (timeline.Problem is not { } problem) return StatusErrors.Unavailable("the timeline is still being encrypted; try again");
            request.Warn($"{problem}; old versions of Secrets that need the key {name} become unreadable");
        }
        return await ChangeAsync(request, keys => keys.Writing?.Name == name
            ? StatusErrors.BadRequest($"the key {name} encrypts new Secrets; `hive encryption rotate` replaces it")
            : new Outcome<EncryptionKeys>(keys.Without(name)));
    }

    /// <summary>
    /// Changes the key file. Reads it first, because another member on this machine may have
    /// changed the shared file.
    /// </summary>
    private async ValueTask<StatusError?> ChangeAsync(ApiRequest request, Func<EncryptionKeys, Outcome<EncryptionKeys>> change)
    {
        if (file is null) return StatusErrors.NotImplemented("this queen has no file for encryption keys");
        lock (_gate)
        {
            EncryptionKeys present = file.Load();
            if (!change(present).TryGet(out EncryptionKeys? next, out StatusError? error)) return error;
            if (!ReferenceEquals(next, present)) file.Save(next);
            codec.Keys = next;
        }
        await request.AnswerLineAsync(200, new EncryptionAnswer(codec.Keys.Writing?.Name, [.. codec.Keys.All.Select(key => key.Name)], [],
            queen.Status.Members.Length));
        return null;
    }

    private static async ValueTask<StatusError?> AnswerAsync<TAnswer>(ApiRequest request, Outcome<TAnswer> outcome)
    {
        if (!outcome.TryGet(out TAnswer? answer, out StatusError? error)) return error;
        await request.AnswerLineAsync(200, answer);
        return null;
    }
}
