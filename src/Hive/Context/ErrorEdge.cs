using Hive.Backups;
using Hive.Client.Connections;
using Hive.Configuration;
using Hive.Operations;
using Hive.Platform;
using Hive.Terminal;
using Hive.Transfer;
using Hive.Transfer.Reading;
using Hive.Transfer.Volumes;

namespace Hive.Context;

/// <summary>Converts the expected errors of every command to one line and an exit code.</summary>
internal static class ErrorEdge
{
    /// <param name="interruption">If given, a cancellation with another cause is an unexpected error.</param>
    public static async Task<int> RunAsync(Func<Task<int>> command, CancellationToken? interruption = null)
    {
        try
        {
            return await command();
        }
        catch (Exception failure) when (Explain(failure) is (string line, int code))
        {
            Output.Error($"hive: {line}");
            return code;
        }
        catch (OperationCanceledException) when (interruption?.IsCancellationRequested ?? true)
        {
            return CommandContext.Interrupted;
        }
    }

    private static (string? Line, int ExitCode) Explain(Exception failure) => failure switch
    {
        UsageException or ClientProfileException or UserFileException => (failure.Message, CommandContext.Misused),
        BackupException or OperationRefusal or UpgradeException or RefusalException => (failure.Message, CommandContext.Failed),
        MountsKeptException or MemberCommandException or ReadFailure => (failure.Message, CommandContext.Failed),
        _ => (FileRefusal.Explain(failure), CommandContext.Misused),
    };
}
