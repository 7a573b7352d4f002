using System.Diagnostics;
using System.Globalization;
using System.Text;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Backups;

/// <summary>Runs the machine's <c>restic</c> on one repository. Every failure is a <see cref="BackupException"/>.</summary>
internal sealed class Restic : IDisposable
{
    public const string Missing = "restic is not installed on this machine; run `apt install restic`";

    private static readonly string[] Files = [RepositoryAccess.SshKey, RepositoryAccess.KnownHosts, RepositoryAccess.Authority];

    private readonly RepositoryAccess _access;
    private readonly string _program;

    /// <param name="folder">An empty private folder, which this object deletes.</param>
    public Restic(RepositoryAccess access, string folder)
    {
        (_access, Folder) = (access, folder);
        try
        {
            _program = Find() ?? throw new BackupException(Missing);
            foreach (string name in Files.Where(access.Has))
            {
                // ssh refuses a key whose last line has no end.
                WholeFiles.Write(Path.Combine(folder, name), Encoding.UTF8.GetBytes(access.Credentials[name].TrimEnd() + "\n"));
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The working directory of restic.</summary>
    public string Folder { get; }

    public RepositoryAddress Address => _access.Address;

    /// <summary>The path of the program. Null if it is not installed.</summary>
    public static string? Find() => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Where(Path.IsPathRooted)
        .Select(folder => Path.Combine(folder, "restic")).FirstOrDefault(File.Exists);

    /// <summary>Runs a command, and returns its output.</summary>
    public Task<string> RunAsync(string[] words, TimeSpan limit, CancellationToken cancellation) =>
        RunAsync(words, limit, (restic, _, token) => restic.ReadOutputAsync(token), cancellation);

    /// <summary>Runs a command that reads a stream, and returns its output. If the writer fails, restic never sees an end.</summary>
    /// <param name="patience">The longest time between two bytes.</param>
    public Task<string> WriteAsync(
        string[] words, Func<Stream, CancellationToken, Task> write, Action<long> moved, TimeSpan patience,
        CancellationToken cancellation) => RunAsync(words, patience, async (restic, alive, token) =>
        {
            Task<string> output = restic.ReadOutputAsync(token);
            await write(new MeteredStream(restic.Input, alive + moved), token);
            await restic.Input.DisposeAsync();
            return await output;
        }, cancellation);

    /// <summary>Runs a command that writes a stream.</summary>
    /// <param name="expected">The length of the stream, if it is known.</param>
    public Task ReadAsync(
        string[] words, long? expected, Func<Stream, CancellationToken, Task> read, Action<long> moved, CancellationToken cancellation) =>
        RunAsync(words, BackupLimits.Silence, async (restic, alive, token) =>
        {
            var output = new MeteredStream(restic.Output, alive + moved, expected);
            await read(output, token);
            await output.CopyToAsync(Stream.Null, token);
            return "";
        }, cancellation);

    public void Dispose() => FileTree.Delete(Folder);

    /// <param name="talk">Uses the streams of restic. Each call of its action starts the time limit again.</param>
    private async Task<string> RunAsync(
        string[] words, TimeSpan limit, Func<HelperProcess, Action<long>, CancellationToken, Task<string>> talk,
        CancellationToken cancellation)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        silence.CancelAfter(limit);
        await using var restic = new HelperProcess(StartOf(words));
        BackupException Failed(int code) => new($"restic {words[0]} on {Address} ended with {code}: {restic.Errors}");
        string output;
        int exit;
        try
        {
            output = await talk(restic, _ => silence.CancelAfter(limit), silence.Token);
            exit = await restic.WaitAsync(silence.Token);
        }
        catch (Exception) when (silence.IsCancellationRequested)
        {
            cancellation.ThrowIfCancellationRequested();
            throw new BackupException(string.Create(CultureInfo.InvariantCulture,
                $"restic {words[0]} on {Address} made no progress for {limit.TotalSeconds:0} s. {restic.Errors}").TrimEnd());
        }
        catch (Exception broken) when (broken is IOException or BackupException)
        {
            // If restic has failed first, its words explain the broken stream.
            throw await restic.WaitAsync(TimeSpan.FromSeconds(1)) is { } code and not 0
                ? Failed(code)
                : new BackupException(broken.Message);
        }
        return exit == 0 ? output : throw Failed(exit);
    }

    private ProcessStartInfo StartOf(string[] words)
    {
        // A cache would take room on the queen's disk, without a bound.
        List<string> all = [.. words, "--no-cache", "--repo", Address.Text];
        if (_access.Has(RepositoryAccess.Authority)) all.AddRange(["--cacert", RepositoryAccess.Authority]);
        if (Address.Kind == RepositoryKind.Sftp && _access.Has(RepositoryAccess.SshKey))
        {
            all.AddRange(["--option", $"sftp.command=ssh -F none -i {RepositoryAccess.SshKey} -o IdentitiesOnly=yes -o BatchMode=yes "
                + $"-o UserKnownHostsFile={RepositoryAccess.KnownHosts} -o StrictHostKeyChecking=yes -o ConnectTimeout=30 "
                + $"-o ServerAliveInterval=30 {(Address.Port.Length > 0 ? $"-p {Address.Port} " : "")}{Address.Login} -s sftp"]);
        }
        var start = new ProcessStartInfo(_program, all) { WorkingDirectory = Folder };
        foreach (string name in start.Environment.Keys.Where(name => name.Split('_')[0] is "RESTIC" or "AWS").ToArray())
        {
            start.Environment.Remove(name);
        }
        foreach (string name in RepositoryAccess.Variables.Where(_access.Has)) start.Environment[name] = _access.Credentials[name].Trim();
        // restic trims the content of a password file in the same way.
        start.Environment["RESTIC_PASSWORD"] = _access.Credentials[RepositoryAccess.Password].Trim();
        start.Environment["GOMAXPROCS"] = Math.Max(1, Environment.ProcessorCount / 2).ToString(CultureInfo.InvariantCulture);
        return start;
    }
}
