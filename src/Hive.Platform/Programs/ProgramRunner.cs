using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace Hive.Platform.Programs;

/// <summary>The one way to run another program. The framework's calls are banned elsewhere.</summary>
public static class ProgramRunner
{
    /// <summary>A killed program may hang in the kernel, for example on a dead mount. The caller waits at most this long for it.</summary>
    private static readonly TimeSpan KillTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Runs a program to its end. The deadline and a cancellation kill the program and its children.</summary>
    public static Task<ProgramResult> RunAsync(ProgramCall call, CancellationToken cancellation) =>
        RunAsync(call, TimeProvider.System, cancellation);

    /// <inheritdoc cref="RunAsync(ProgramCall, CancellationToken)"/>
    public static async Task<ProgramResult> RunAsync(ProgramCall call, TimeProvider time, CancellationToken cancellation)
    {
        Invariant.Check(call.Deadline >= TimeSpan.Zero);
        cancellation.ThrowIfCancellationRequested();
        using var deadline = new CancellationTokenSource(call.Deadline, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        try
        {
            using Process process = StartOwned(call.Start, endedBy: "the deadline");
            return await FinishAsync(process, call, limit.Token);
        }
        catch (Win32Exception refused)
        {
            return new ProgramResult(null, "", refused.Message);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            string problem = $"{call.Start.FileName} did not end within {call.Deadline.TotalSeconds:0} s";
            return new ProgramResult(null, "", problem) { HasTimedOut = true };
        }
    }

    /// <summary>Starts a program that has no deadline, such as a user's shell. The caller must end it.</summary>
    /// <param name="endedBy">Tells the reader of the call what ends the program.</param>
    /// <exception cref="Win32Exception">The program cannot be started.</exception>
    public static Process StartOwned(ProcessStartInfo start, string endedBy)
    {
        Invariant.Check(endedBy.Length > 0);
#pragma warning disable RS0030 // The one start of a process.
        return Process.Start(start)!;
#pragma warning restore RS0030
    }

    private static async Task<ProgramResult> FinishAsync(Process process, ProgramCall call, CancellationToken limit)
    {
        var printing = new Lock();
        Task<string> output = ReadAsync(call.Start.RedirectStandardOutput ? process.StandardOutput : null, call.Print, printing, limit);
        Task<string> error = ReadAsync(call.Start.RedirectStandardError ? process.StandardError : null, call.Print, printing, limit);
        Task input = WriteAsync(call.Start.RedirectStandardInput ? process.StandardInput.BaseStream : Stream.Null, call.Input, limit);
        try
        {
            await Task.WhenAll(output, error, input, process.WaitForExitAsync(limit));
            return new ProgramResult(process.ExitCode, await output, await error);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            using var timeout = new CancellationTokenSource(KillTimeout);
            await process.WaitForExitAsync(timeout.Token);
            throw;
        }
    }

    /// <summary>A cancellation leaves the pipe open, so that the program cannot take a part of its input for the whole.</summary>
    private static async Task WriteAsync(Stream pipe, string input, CancellationToken limit)
    {
        try
        {
            await pipe.WriteAsync(Encoding.UTF8.GetBytes(input), limit);
        }
        catch (IOException)
        {
            // The program has ended before it read everything. Its exit code says whether that is a failure.
        }
        await pipe.DisposeAsync();
    }

    private static async Task<string> ReadAsync(StreamReader? pipe, Action<string>? print, Lock printing, CancellationToken limit)
    {
        using StreamReader? reader = pipe;
        if (reader is null) return "";
        if (print is null) return await reader.ReadToEndAsync(limit);
        char[] buffer = new char[4096];
        while (await reader.ReadAsync(buffer, limit) is > 0 and var count)
        {
            lock (printing) print(new string(buffer, 0, count));
        }
        return "";
    }
}
