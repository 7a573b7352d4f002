using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>A real server for a repository on the loopback address, and what Hive must do with each kind of them.</summary>
internal abstract class RepositoryServer(BackedUpCluster hive) : IAsyncDisposable
{
    private Running? _server;

    protected BackedUpCluster Hive => hive;

    protected int Port { get; } = FreePorts.Take(1)[0];

    /// <summary>The server's words for a wrong key.</summary>
    protected abstract string Refusal { get; }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null) await _server.DisposeAsync();
        _server = null;
    }

    /// <summary>Makes a backup, tries a wrong key, takes the server away between two backups, and restores.</summary>
    public async Task BackUpAndRestoreAsync()
    {
        await StartAsync();
        byte[] rows = await hive.WriteRowsAsync();
        await hive.MustAsync("config", "set", "backupVerifyEvery", "1d");
        Assert.Contains("passed its verification", (await EnableAsync(hasRightKey: true)).Must().Output, StringComparison.Ordinal);

        (await EnableAsync(hasRightKey: false)).MustFail(Refusal);
        await DisposeAsync();
        (await hive.RunAsync("backup", "now")).MustFail("onnection refused");
        await hive.Cluster.Client.UntilSaysAsync("/hive/v1/why", "no queen finds the backups");
        await StartAsync();

        Assert.Equal(rows, await hive.RestoreRowsAsync());
    }

    /// <summary>Takes the server away while a volume is sent.</summary>
    public async Task LoseServerDuringBackupAsync()
    {
        string large = await hive.FileAsync("large");
        await using (FileStream file = File.Create(large)) file.SetLength(2L << 30);
        byte[] rows = await hive.WriteRowsAsync();
        Task<ToolResult> backup = hive.RunAsync("backup", "now");
        await hive.UntilStepAsync(" MiB");
        await DisposeAsync();
        // restic may repeat its requests for many minutes. The user sees that, and can end it.
        await Poll.UntilAsync(async () => backup.IsCompleted || await hive.IsAtStepAsync("restic tries again"), "the loss is noticed");
        await hive.RunAsync("backup", "cancel");
        (await backup).MustFail("the backup has failed");
        File.Delete(large);
        await StartAsync();

        await hive.MustAsync("backup", "now");
        Assert.Equal(["none", "none"], await hive.ListAsync("trouble"));
        Assert.Equal(rows, await hive.RestoreRowsAsync());
    }

    protected abstract Task<Running> LaunchAsync();

    protected abstract Task<ToolResult> EnableAsync(bool hasRightKey);

    private async Task StartAsync()
    {
        Running server = _server = await LaunchAsync();
        await server.UntilAsync(lines => lines.Any(line => line.Contains($"{Port}", StringComparison.Ordinal)));
    }
}
