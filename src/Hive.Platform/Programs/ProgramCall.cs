using System.Diagnostics;

namespace Hive.Platform.Programs;

/// <summary>A program for the <see cref="ProgramRunner"/>.</summary>
/// <param name="Start">The program shares each stream that is not redirected with this process.</param>
/// <param name="Deadline">After this time, the program and its children are killed.</param>
public sealed record ProgramCall(ProcessStartInfo Start, TimeSpan Deadline)
{
    /// <summary>Redirects all three streams.</summary>
    public ProgramCall(string program, IEnumerable<string> arguments, TimeSpan deadline)
        : this(new ProcessStartInfo(program, arguments), deadline)
    {
        Start.RedirectStandardInput = true;
        Start.RedirectStandardOutput = true;
        Start.RedirectStandardError = true;
    }

    public string Input { get; init; } = "";

    /// <summary>If set, gets the pieces of both outputs, one at a time. The result then has no output.</summary>
    public Action<string>? Print { get; init; }
}
