using System.Diagnostics;
using Xunit;

namespace Hive.Drone.Tests.Support;

public static class Script
{
    /// <summary>Runs a bash script that must succeed, and returns its output.</summary>
    public static async Task<string> RunAsync(string folder, string script)
    {
        Needs.Program("bash");
        using Process process = Process.Start(new ProcessStartInfo("bash", ["-euo", "pipefail", "-c", script])
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        string[] said = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"{script}\n{said[0]}{said[1]}");
        return said[0];
    }
}
