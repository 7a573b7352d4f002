using System.Diagnostics;
using System.Globalization;

namespace Hive.TestKit;

/// <summary>
/// Makes the disk of programs slow while they run, by <c>slow-syncs.c</c>.
/// </summary>
/// <param name="folder">Gets the compiled wrapper and the file with the delays.</param>
public sealed class SlowSyncs(string folder)
{
    public const string Compiler = "gcc";

    private readonly string _wrapper = Path.Combine(folder, "slow-syncs");
    private readonly string _delays = Path.Combine(folder, "sync-delays");
    private readonly Lock _gate = new();

    /// <summary>Returns a command that runs the program under the same process id. The first call compiles the wrapper.</summary>
    public (string Program, string[] Arguments) Wrap(string program, IEnumerable<string> arguments)
    {
        lock (_gate)
        {
            if (!File.Exists(_wrapper)) Compile();
        }
        return (_wrapper, [_delays, program, .. arguments]);
    }

    /// <summary>Each further sync takes a random time in this range.</summary>
    public void Set(int shortestMilliseconds, int longestMilliseconds)
    {
        string range = string.Create(CultureInfo.InvariantCulture, $"{shortestMilliseconds} {longestMilliseconds}");
        lock (_gate)
        {
            File.WriteAllText(_delays + ".new", range);
            File.Move(_delays + ".new", _delays, overwrite: true);
        }
    }

    public void End() => File.Delete(_delays);

    private void Compile()
    {
        var start = new ProcessStartInfo(Compiler, ["-O", "-pthread", "-o", _wrapper, "-x", "c", "-"])
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
        };
        using Process compiler = Process.Start(start)!;
        using Stream source = typeof(SlowSyncs).Assembly.GetManifestResourceStream("slow-syncs.c")!;
        source.CopyTo(compiler.StandardInput.BaseStream);
        compiler.StandardInput.Close();
        string errors = compiler.StandardError.ReadToEnd();
        compiler.WaitForExit();
        if (compiler.ExitCode != 0) throw new InvalidOperationException($"slow-syncs.c does not compile: {errors}");
    }
}
