using System.Globalization;
using System.IO.Pipelines;
using System.Text.Json.Nodes;
using Hive.Drone.Shell;
using Hive.Images.Volumes;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform;
using Hive.Platform.Certificates;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Hive.Drone.Serving;

/// <summary>
/// The folders of the class <c>local</c>, for queens. <c>GET /volumes</c> lists them. GET describes
/// <c>/volumes/NAME</c>, PUT fills it from a tar archive, and DELETE removes it. A POST to
/// <c>/volumes/NAME/archive</c> returns its archive, and one to <c>/volumes/NAME/digest</c> the hash of that.
/// A POST to <c>/volumes/NAME/pull</c> fills it from the drone that has got a POST to <c>/volumes/NAME/offer</c>.
/// </summary>
internal sealed class VolumeEndpoints(
    ClaimFolders folders, ClaimHolders holders, StandbyVolumes standby, DroneChannel channel, DroneOptions options)
{
    /// <summary>A new request to fill a folder ends the former one, whose sender may have lost its power or its network.</summary>
    private readonly Dictionary<string, PipeReader> _fills = new(StringComparer.Ordinal);

    private readonly SnapshotEndpoints _snapshots = new(folders);

    private readonly VolumeTransfers _transfers = new(channel, new CertificateTrust(options.Authority, options.Clock), options.Clock);

    public ContainerPauses Pauses => folders.Snapshots.Pauses;

    public ReplicaEndpoints Replicas { get; } = new(standby, new CertificateTrust(options.Authority, options.Clock));

    /// <summary>Gives the archive of a folder to the drone to which a queen has offered it.</summary>
    public Task<(int Code, string Reason)> ServePeerAsync(HttpContext context, string name)
    {
        if (!_transfers.TryTakeOffer(name, context.Connection.ClientCertificate))
        {
            return Task.FromResult((403, "no queen has offered this folder to the caller"));
        }
        return ServeAsync(context, HttpMethods.Post, [name, "archive"]);
    }

    /// <summary>Returns 0 if the request was answered, otherwise the HTTP status of the error with its reason.</summary>
    /// <param name="path">The segments after <c>/volumes</c>.</param>
    public async Task<(int Code, string Reason)> ServeAsync(HttpContext context, string method, string[] path)
    {
        if (path is [var given, ..] && !LocalStorage.IsFolderName(given)) return (400, $"\"{given}\" is not the name of a volume");
        // Archives are read and written on threads of their own, at the pace of the user's pipe.
        context.Features.GetRequiredFeature<IHttpBodyControlFeature>().AllowSynchronousIO = true;
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = null;
        context.Features.GetRequiredFeature<IHttpMinRequestBodyDataRateFeature>().MinDataRate = null;
        context.Features.GetRequiredFeature<IHttpMinResponseDataRateFeature>().MinDataRate = null;
        try
        {
            return (method, path) switch
            {
                ("GET", []) => await AnswerAsync(context, () => new JsonObject { ["volumes"] = new JsonArray([.. Describe()]) }),
                ("GET", [var name]) => await AnswerAsync(context, () => Describe(name)),
                ("GET", [var name, "replica"]) => await DescribeReplicaAsync(context, name),
                ("POST", [var name, "replica"]) => await Replicas.SnapshotAsync(context, name),
                ("PUT", [var name]) => await FillAsync(context, name, context.Request.BodyReader, context.Request.Body),
                ("POST", [var name, "offer"]) when context.Request.Query.ContainsKey("to") => await OfferAsync(context, name),
                ("POST", [var name, "pull"]) when SourceOf(context) is { } source => await PullAsync(context, name, source),
                ("POST", [_, "offer" or "pull"]) => (400, "an offer needs the parameter to, and a pull needs from, host and port"),
                ("GET", [var name, "pull"]) => await AnswerAsync(context, () => DescribeFill(name)),
                ("DELETE", [var name]) => await RemoveAsync(context, name),
                ("POST", [var name, "archive"]) => await PackAsync(context, name),
                ("PUT" or "POST" or "GET", [var name, "snapshots", var id]) => await _snapshots.ServeAsync(context, name, id),
                ("POST", [var name, "digest"]) => await AnswerAsync(context, () => Hash(name, context.RequestAborted)),
                _ => (405, $"{method} is not allowed here"),
            };
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (!context.Response.HasStarted && await TryDrainAsync(context)) return (422, failure.Message);
            options.Log.VolumeTransferBroken(context.Request.Path, failure.Message);
            context.Abort();
            return (0, "");
        }
    }

    /// <summary>The queen reads the answer only after it has sent everything.</summary>
    private static async Task<bool> TryDrainAsync(HttpContext context)
    {
        try
        {
            await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
            return true;
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            return false;
        }
    }

    private IEnumerable<JsonNode> Describe() => folders.Names().Union(standby.Names).Select(Describe);

    /// <summary>Unlike the description of a folder, this reads no files.</summary>
    private async Task<(int, string)> DescribeReplicaAsync(HttpContext context, string name)
    {
        string? lack = await BtrfsPrograms.FindLackAsync(context.RequestAborted);
        return await AnswerAsync(context, () => WithReplica(new JsonObject { ["lack"] = lack }, name));
    }

    private JsonObject WithReplica(JsonObject description, string name)
    {
        if (standby.Find(name)?.Replica is not { Report: { } report } replica) return description;
        description["replica"] = Primitives.DeepJson.Parse(StandbyJson.Write(report));
        description["sizeBytes"] = replica.Store.Order?.Bytes;
        if (report.HasImage && !report.IsServing && !report.HasFolder) description["bytes"] = replica.Store.UsedBytes;
        return description;
    }

    private JsonObject Describe(string name)
    {
        string folder = folders.FolderOf(name);
        bool exists = Directory.Exists(folder);
        // With the dot, a folder that the user has made a link is measured too.
        (long bytes, long files) = exists ? DiskCalls.UseOf(folder + "/.") : default;
        var description = new JsonObject
        {
            ["name"] = name,
            ["exists"] = exists,
            ["isEmpty"] = files <= 1,
            ["bytes"] = bytes,
            ["freeBytes"] = folders.FreeBytes,
            ["pod"] = holders.OfFolder(folder),
        };
        if (standby.FindKeeper(name) is not null) description["roomForCopy"] = ClaimSnapshots.SpareBytes(options.DataDirectory);
        return WithReplica(description, name);
    }

    private JsonObject Hash(string name, CancellationToken cancellation) =>
        new() { ["digest"] = VolumeArchive.DigestOf(Existing(name), cancellation) };

    /// <summary>Returns null for a queen of an earlier release, which passes no source on.</summary>
    private static ImageSource? SourceOf(HttpContext context)
    {
        IQueryCollection query = context.Request.Query;
        bool hasPort = ushort.TryParse(query["port"], CultureInfo.InvariantCulture, out ushort port);
        return hasPort ? new ImageSource($"{query["from"]}", $"{query["host"]}", port) : null;
    }

    private Task<(int, string)> OfferAsync(HttpContext context, string name)
    {
        _transfers.Offer(name, $"{context.Request.Query["to"]}");
        return AnswerAsync(context, () => []);
    }

    private Task<(int, string)> PullAsync(HttpContext context, string name, ImageSource source) =>
        _transfers.FetchAsync(source, name, body => FillAsync(context, name, body, body.AsStream()), context.RequestAborted);

    private JsonObject DescribeFill(string name)
    {
        lock (_fills) return new() { ["isFilling"] = _fills.ContainsKey(name), ["pulledBytes"] = _transfers.FindReceivedBytes(name) };
    }

    /// <param name="archive">Reads from <paramref name="body"/>.</param>
    private async Task<(int, string)> FillAsync(HttpContext context, string name, PipeReader body, Stream archive)
    {
        string digest = context.Request.Query["digest"].ToString();
        lock (_fills)
        {
            bool yields = context.Request.Query["yields"] == "true";
            if (yields && _fills.ContainsKey(name)) return (423, $"another command fills {name}");
            _fills.GetValueOrDefault(name)?.CancelPendingRead();
            _fills[name] = body;
        }
        try
        {
            await folders.FillAsync(name, unfinished =>
            {
                DemandUnused(name);
                VolumeArchive.Unpack(archive, unfinished);
                if (digest.Length == 0 || VolumeArchive.DigestOf(unfinished, context.RequestAborted) == digest) return;
                throw new VolumeException("the copy differs from its original, and was dropped. Check that nothing writes to the original");
            });
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            await TryDrainAsync(context);
            return (409, $"another command has begun to fill {name}, and has taken over from this one");
        }
        finally
        {
            lock (_fills)
            {
                if (_fills.GetValueOrDefault(name) == body) _fills.Remove(name);
            }
        }
        return await AnswerAsync(context, () => Describe(name));
    }

    private async Task<(int, string)> RemoveAsync(HttpContext context, string name)
    {
        DemandUnused(name);
        await standby.RemoveAsync(name);
        await folders.RemoveAsync(name);
        return await AnswerAsync(context, () => Describe(name));
    }

    private Task<(int, string)> PackAsync(HttpContext context, string name) => LongWork.RunAsync(() =>
    {
        context.Response.ContentType = "application/x-tar";
        VolumeArchive.Pack(Existing(name), context.Response.Body, context.RequestAborted);
        return (0, "");
    });

    private string Existing(string name) => folders.FolderOf(name) is var folder && Directory.Exists(folder)
        ? folder
        : throw new VolumeException($"there is no folder {folder}");

    private void DemandUnused(string name)
    {
        if (holders.OfFolder(folders.FolderOf(name)) is { } pod) throw new VolumeException($"the pod {pod} uses {name}; delete it first");
    }

    private static async Task<(int, string)> AnswerAsync(HttpContext context, Func<JsonObject> work)
    {
        await DroneServer.JsonAsync(context, 200, await LongWork.RunAsync(work));
        return (0, "");
    }
}
