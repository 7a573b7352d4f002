using Hive.Drone.Features;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Drone.Runtimes.Process;
using Hive.Drone.Tests.Images;
using Hive.Drone.Tests.Support;
using Xunit;

namespace Hive.Drone.Tests.Runtimes.Isolated;

/// <summary>A machine whose crun refuses to run containers.</summary>
public sealed class OciChoiceTests : IDisposable
{
    private const string Refusal = "cgroups in hybrid mode not supported";
    private readonly StoreFolder _folder = new();
    private readonly List<string> _log = [];

    private string Problem => $"{_folder.Folder}/crun does not work on this machine ({Refusal})";

    [Fact]
    public async Task With_runc_the_log_says_once_why_that_is_taken()
    {
        await using ProcessRuntime runtime = await OpenAsync(hasRunc: true);

        Assert.Null(await runtime.FindLackAsync(PodFeatures.RuntimeClass, "", default));
        Assert.Equal(Problem, await runtime.FindLackAsync(PodFeatures.RuntimeClass, "crun", default));
        Assert.Null(await runtime.FindLackAsync(PodFeatures.RuntimeClass, "", default));

        Assert.Equal([$"{_folder.Folder}/runc isolates containers, because {Problem}"], _log);
    }

    [Fact]
    public async Task Without_runc_a_pull_names_the_refusal_and_the_package()
    {
        await using ProcessRuntime runtime = await OpenAsync(hasRunc: false);

        string? lack = await runtime.PullImageAsync("127.0.0.1:1/none:1", null, default);

        Assert.Contains(Problem, lack, StringComparison.Ordinal);
        Assert.EndsWith("Install the package runc", lack, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stop_during_the_trial_leaves_no_mount()
    {
        await using ProcessRuntime runtime = await OpenAsync(hasRunc: false);
        string begun = Path.Combine(_folder.Folder, "begun");
        // This crun needs a moment to end after its file was deleted.
        string held = $"case \"$*\" in *--bundle*) touch {begun}; while [ -e {begun} ]; do sleep 0.2; done;; esac";
        await Script.RunAsync(_folder.Folder, $"printf '#!/bin/sh\\n%s\\n' '{held}' >crun");
        using var stop = new CancellationTokenSource();
        Task trial = runtime.FindLackAsync(PodFeatures.RuntimeClass, "", stop.Token);
        await Poll.UntilAsync(() => File.Exists(begun), "the trial runs");
        Assert.NotEmpty(Platform.Mounts.Below(_folder.Folder));

        await stop.CancelAsync();
        File.Delete(begun);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => trial);
        Assert.Empty(Platform.Mounts.Below(_folder.Folder));
    }

    public void Dispose() => _folder.Dispose();

    private async Task<ProcessRuntime> OpenAsync(bool hasRunc)
    {
        Needs.Installed("runc");
        // The shell writes the script. A file that this process has open for writing could not be executed after a fork.
        await Script.RunAsync(_folder.Folder, $"printf '#!/bin/sh\\necho {Refusal} >&2; exit 1\\n' >crun; chmod +x crun");
        if (hasRunc) await Script.RunAsync(_folder.Folder, "ln -s \"$(command -v runc)\" runc");
        return await ProcessRuntime.OpenAsync(Path.Combine(_folder.Folder, "process"), Path.GetFileName(_folder.Folder), "boot", default,
            options: new ProcessOptions { ProgramFolders = [_folder.Folder], Notice = _log.Add });
    }
}
