using System.Diagnostics;
using System.Globalization;
using System.Text;
using Hive.Objects;
using Hive.Platform;
using Hive.Transfer.Volumes;

namespace Hive.Backups;

/// <summary>Runs the machine's <c>restic</c> on one repository. Every failure is a <see cref="BackupException"/>.</summary>
internal sealed class Restic : IDisposable
{
    public const string Missing = "restic is not installed on this machine; run `apt install restic`";

    /// <summary>restic may end before it has passed on why ssh has failed, so ssh writes to this file.</summary>
    private const string SshLog = "ssh.log";

    private static readonly string[] Files = [RepositoryAccess.SshKey, RepositoryAccess.KnownHosts, RepositoryAccess.Authority];

    private readonly RepositoryAccess _access;
    private readonly string _program;
    private readonly byte[][] _passwords;
    private int _password;
    private bool _hasOpened;

    /// <param name="folder">An empty private folder, which this object deletes.</param>
    public Restic(RepositoryAccess access, string folder)
    {
        (_access, Folder) = (access, folder);
        _passwords = RepositoryPassword.FormsOf(access.Credentials[RepositoryAccess.Password]);
        try
        {
            _program = Find() ?? throw new BackupException(Missing);
            foreach (string name in Files.Where(access.Has))
            {
                // ssh refuses a key whose last line has no end, or whose lines end as on Windows.
                WriteFile(name, Encoding.UTF8.GetBytes(UserText.Clean(access.TextOf(name)) + "\n"));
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

    /// <summary>Receives a line whenever restic repeats a request.</summary>
    public Action<string>? Retrying { get; init; }

    /// <summary>After the first command: true if the repository does not have the password of the user's file.</summary>
    public bool HasChangedPassword => _password > 0 || RepositoryPassword.WasDecoded(_passwords[0]);

    /// <summary>The path of the program. Null if it is not installed.</summary>
    public static string? Find() => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Where(Path.IsPathRooted)
        .Select(folder => Path.Combine(folder, "restic")).FirstOrDefault(File.Exists);

    /// <summary>Runs a command, and returns its output. The first one finds the form of the password that the repository has.</summary>
    public async Task<string> RunAsync(string[] words, TimeSpan limit, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await RunAsync(words, limit, (restic, _, token) => restic.ReadOutputAsync(token), cancellation);
            }
            catch (BackupException failure) when (ResticWords.IsWrongPassword(failure.Message) && _password + 1 < _passwords.Length)
            {
                _password++;
            }
        }
    }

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

    /// <summary>Gives a command of <c>hive backup</c> this repository with its credentials.</summary>
    public void HandAccessTo(ProcessStartInfo hive)
    {
        SetVariables(hive, _passwords[0]);
        hive.ArgumentList.Add($"--repository={Address}");
        foreach (string name in Files.Where(_access.Has))
        {
            hive.ArgumentList.Add($"{RepositoryAccess.FileOptions[name]}={Path.Combine(Folder, name)}");
        }
    }

    public void Dispose() => FileTree.Delete(Folder);

    /// <param name="talk">Uses the streams of restic. Each call of its action starts the time limit again.</param>
    private async Task<string> RunAsync(
        string[] words, TimeSpan limit, Func<HelperProcess, Action<long>, CancellationToken, Task<string>> talk,
        CancellationToken cancellation)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        silence.CancelAfter(limit);
        int tries = _hasOpened ? BackupLimits.LaterOpenTries : BackupLimits.FirstOpenTries;
        var unreachable = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        File.Delete(Path.Combine(Folder, SshLog));
        await using var restic = new HelperProcess(StartOf(words), Hear);
        BackupException Failed(int code) => new($"restic {words[0]} on {Address} ended with {code}: {SshError()}{restic.Errors}")
        {
            IsOfData = !ResticWords.FailedToOpen(restic.Errors),
        };
        string output;
        int exit;
        try
        {
            Task<string> talking = talk(restic, _ => silence.CancelAfter(limit), silence.Token);
            if (await Task.WhenAny(talking, unreachable.Task) != talking) await silence.CancelAsync();
            output = await talking;
            exit = await restic.WaitAsync(silence.Token);
        }
        catch (Exception) when (silence.IsCancellationRequested)
        {
            cancellation.ThrowIfCancellationRequested();
            if (unreachable.Task.IsCompleted) throw new BackupException($"restic cannot open {Address}: {await unreachable.Task}");
            throw new BackupException(string.Create(CultureInfo.InvariantCulture,
                $"restic {words[0]} on {Address} made no progress for {limit.TotalSeconds:0} s. {restic.Errors}").TrimEnd());
        }
        catch (Exception broken) when (broken is IOException or BackupException or VolumeFailure)
        {
            // If restic has failed first, its words explain the broken stream.
            if (await restic.WaitAsync(TimeSpan.FromSeconds(1)) is { } code and not 0) throw Failed(code);
            if (broken is IOException) throw new BackupException(broken.Message);
            throw;
        }
        _hasOpened |= exit == 0 && words is not ["version"];
        return exit == 0 ? output : throw Failed(exit);

        bool Hear(string line)
        {
            if (ResticWords.RetriedError(line) is not { } error) return !ResticWords.IsAdvice(line);
            if (ResticWords.FindsNoRepository(line) && --tries == 0) unreachable.SetResult(TerminalText.Escape(line));
            else Retrying?.Invoke($"restic tries again after: {error}");
            return true;
        }
    }

    /// <summary>The last line of ssh with a space after it, or nothing.</summary>
    private string SshError()
    {
        string log = Path.Combine(Folder, SshLog);
        return File.Exists(log) && SystemFile.EachLine(log).LastOrDefault() is { } line ? $"{TerminalText.Line(line.TrimEnd('.'))}. " : "";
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
                + $"-o ServerAliveInterval=30 -E {SshLog} {(Address.Port.Length > 0 ? $"-p {Address.Port} " : "")}{Address.Login} -s sftp"]);
        }
        var start = new ProcessStartInfo(_program, all) { WorkingDirectory = Folder };
        SetVariables(start, _passwords[_password]);
        start.Environment["GOMAXPROCS"] = Math.Max(1, Environment.ProcessorCount / 2).ToString(CultureInfo.InvariantCulture);
        return start;
    }

    private void SetVariables(ProcessStartInfo start, byte[] password)
    {
        foreach (string name in start.Environment.Keys.Where(name => name.Split('_')[0] is "RESTIC" or "AWS").ToArray())
        {
            start.Environment.Remove(name);
        }
        foreach (string name in RepositoryAccess.Variables.Where(_access.Has)) start.Environment[name] = _access.TextOf(name);
        // A variable keeps the password off the disk. restic trims a file but no variable, so a changed password keeps its last spaces.
        bool isChanged = password != _passwords[0];
        if (isChanged && !password.Contains((byte)0)) start.Environment["RESTIC_PASSWORD"] = Encoding.UTF8.GetString(password);
        else if (RepositoryPassword.IsText(password)) start.Environment["RESTIC_PASSWORD"] = RepositoryPassword.TextOf(password);
        else start.Environment["RESTIC_PASSWORD_FILE"] = WriteFile(RepositoryAccess.Password, password);
    }

    private string WriteFile(string name, byte[] content)
    {
        string path = Path.Combine(Folder, name);
        WholeFiles.Write(path, content, durability: Durability.Cache("the folder is deleted after the work"));
        return path;
    }
}
