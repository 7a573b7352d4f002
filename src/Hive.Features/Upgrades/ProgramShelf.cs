using System.Text.Json.Nodes;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Platform;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;
using Hive.Upgrades;
using Microsoft.AspNetCore.Http.Features;

namespace Hive.Features.Upgrades;

/// <summary>Keeps the programs of an upgrade on a queen's disk while the machines need them. They are too large for the store.</summary>
internal sealed class ProgramShelf(IQueen queen, StoreClient store, UpgradeRecords records, FeatureOptions options)
{
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(1);

    /// <summary>Calls this queen's machine during an upgrade, and deletes the programs after it.</summary>
    public async Task RunAsync(LoopRun run)
    {
        if (options.UpgradeFolder is not { } folder) return;
        while (true)
        {
            Task changed = records.Changed;
            if (records.IsWanted) options.UpgradeWanted();
            else if (Directory.Exists(folder)) await ClearAsync(folder, run.Cancellation);
            else await run.IdleAsync(changed.WaitAsync(run.Cancellation));
            await run.NextBeatAsync(Round);
        }
    }

    public async Task<StatusError?> ServeAsync(ApiRequest request, string digest)
    {
        if (!(await store.FreshAsync(request.Cancellation)).TryGet(out StoreSnapshot? _, out StatusError? error)) return error;
        Executable? program = records.Active?.Wish.Programs.FirstOrDefault(one => one.Digest == digest);
        if (program is null || options.UpgradeFolder is not { } folder) return StatusErrors.NotFound("programs", "", digest);
        if (!request.TryBecomeStream()) return StatusErrors.Overloaded;
        if (request.IsMethod("PUT")) return await ReceiveAsync(request, program, folder);
        string path = Path.Combine(folder, program.Digest);
        if (!File.Exists(path)) return StatusErrors.NotFound("programs", "", digest);
        await using FileStream file = SystemFile.Open(path);
        request.Http.Response.ContentLength = file.Length;
        await file.CopyToAsync(request.Http.Response.Body, request.Cancellation);
        return null;
    }

    /// <summary>A queen that has just started may not have applied the record yet.</summary>
    private async Task ClearAsync(string folder, CancellationToken cancellation)
    {
        bool isCurrent = (await queen.ReadAsync(cancellation)).Code == QueenCode.Ok;
        if (isCurrent && records.Active is null) FileTree.Delete(folder);
    }

    private static async Task<StatusError?> ReceiveAsync(ApiRequest request, Executable program, string folder)
    {
        request.Http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = null;
        string part = Path.Combine(folder, Path.GetRandomFileName());
        try
        {
            PrivateFiles.CreateFolder(folder);
            string? shortage = Executable.Shortage(folder, program.Bytes, DiskCalls.SpaceAt(folder)?.AvailableBytes);
            if (shortage is not null) return StatusErrors.NoSpace(shortage);
            await ProgramCopy.WriteAsync(request.Http.Request.Body, program, part, request.Cancellation);
            WholeFiles.Place(part, Path.Combine(folder, program.Digest));
        }
        catch (IOException failure)
        {
            return StatusErrors.BadRequest($"the program was not stored: {failure.Message}");
        }
        finally
        {
            FileTree.Delete(part);
        }
        await request.AnswerLineAsync(200, new JsonObject { ["digest"] = program.Digest });
        return null;
    }
}
