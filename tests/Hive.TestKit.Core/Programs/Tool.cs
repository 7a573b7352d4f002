using System.Diagnostics;
using System.Text;

namespace Hive.TestKit;

/// <summary>The output and exit code of a program.</summary>
public sealed record ToolResult(int ExitCode, string Output, string Error)
{
    /// <summary>The complete result, for the message of an assertion.</summary>
    public string All => $"exit code {ExitCode}\n{Output}\n{Error}";

    /// <summary>Fails if the program failed.</summary>
    public ToolResult Must()
    {
        return ExitCode == 0 ? this : throw new InvalidOperationException(All);
    }

    /// <summary>Fails if the program succeeded, or if its error does not contain this text.</summary>
    public void MustFail(string because)
    {
        if (ExitCode == 0 || !Error.Contains(because, StringComparison.Ordinal))
        {
            throw new InvalidOperationException($"not refused with \"{because}\": {All}");
        }
    }
}

/// <summary>Runs client programs (kubectl, etcdctl, curl) and Hive itself.</summary>
public static class Tool
{
    /// <summary>On a busy machine, a program may get a tenth of a processor.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <summary>The program under test.</summary>
    public static string Hive => TestRun.Hive;

    /// <summary>The folder in which <c>./test full</c> installs programs for the tests.</summary>
    public static string Installed => Environment.GetEnvironmentVariable("HIVE_TEST_TOOLS")
        ?? Path.Combine(Repository, "artifacts", "tools");

    /// <summary>The repository, for its examples.</summary>
    public static string Repository { get; } = FindRepository();

    /// <summary>Runs a program until it ends.</summary>
    /// <exception cref="TimeoutException">It did not end in time, and was killed.</exception>
    public static async Task<ToolResult> RunAsync(
        string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment = null, string? input = null,
        string? folder = null, TimeSpan? timeout = null)
    {
        using Process process = Start(program, arguments, environment, folder);
        if (input is not null) await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        Task<string> output = process.StandardOutput.ReadToEndAsync(), error = process.StandardError.ReadToEndAsync();
        using var limit = new CancellationTokenSource(timeout ?? Timeout);
        try
        {
            await process.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException(
                $"{program} {string.Join(' ', arguments)} did not end in {timeout ?? Timeout}:\n{await output}\n{await error}");
        }
        return new ToolResult(process.ExitCode, await output, await error);
    }

    /// <summary>Starts a program and returns the process; its three streams are pipes.</summary>
    public static Process Start(
        string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment = null, string? folder = null)
    {
        Needs.Program(program);
        var start = new ProcessStartInfo(program)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            WorkingDirectory = folder ?? "",
        };
        foreach (string argument in arguments) start.ArgumentList.Add(argument);
        // A drone with the runtime "auto" must not take the containerd of this machine.
        start.Environment["CONTAINERD_ADDRESS"] = "/nonexistent/containerd.sock";
        foreach ((string name, string value) in environment ?? new Dictionary<string, string>()) start.Environment[name] = value;
        return Process.Start(start) ?? throw new InvalidOperationException($"{program} did not start");
    }

    /// <summary>Appends the output of a process to the files NAME.out and NAME.log, until it ends.</summary>
    public static Task KeepOutputAsync(Process process, string folder, string name)
    {
        return Task.WhenAll(CopyAsync(process.StandardOutput, ".out"), CopyAsync(process.StandardError, ".log"));

        async Task CopyAsync(StreamReader from, string ending)
        {
            await using var file = new FileStream(
                Path.Combine(folder, name + ending), FileMode.Append, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
            await from.BaseStream.CopyToAsync(file);
        }
    }

    private static string FindRepository()
    {
        for (DirectoryInfo? at = new(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            if (File.Exists(Path.Combine(at.FullName, "Hive.sln"))) return at.FullName;
        }
        throw new InvalidOperationException("the tests do not lie inside the repository");
    }
}
