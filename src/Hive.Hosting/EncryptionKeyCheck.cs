using Hive.Api.Encryption;
using Hive.Configuration;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Queen;

namespace Hive.Hosting;

/// <summary>
/// Stops a queen that cannot read the cluster's Secrets, because its key file is missing or older
/// than the last key rotation. Checks this once, after the queen has received the cluster's state.
/// At its start, the state may still be in the log or on other queens.
/// </summary>
internal sealed class EncryptionKeyCheck(
    IQueen queen, StorageCodec storage, EncryptionKeyFile file, TaskCompletionSource<Exception> failure)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public async Task RunAsync(LoopRun run)
    {
        CancellationToken cancellation = run.Cancellation;
        ReadResult state = await queen.ReadAsync(cancellation);
        while (state.Code != QueenCode.Ok)
        {
            await run.PauseAsync(Pause);
            state = await queen.ReadAsync(cancellation);
        }
        if (MissingKeys.Find(state.Snapshot!, storage.Keys) is not { Count: > 0 } missing) return;
        failure.TrySetResult(new UsageException(
            $"Secrets are encrypted with {string.Join(", ", missing)}, and {file.Path} does not contain that key. Copy the file from another queen, or from the folder with the certificates of the cluster"));
    }
}
