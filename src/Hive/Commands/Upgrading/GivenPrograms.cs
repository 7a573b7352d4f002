using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Features.Upgrades;
using Hive.Installation;
using Hive.Platform;
using Hive.Terminal;
using Hive.Upgrades;

namespace Hive.Commands.Upgrading;

/// <summary>The executables that the command line names.</summary>
internal sealed class GivenPrograms
{
    private readonly (string File, Executable Content)[] _files;

    public GivenPrograms(string[] files)
    {
        if (files.Length == 0) throw new UsageException("name the new executable: `hive upgrade FILE`");
        _files = [.. files.Select(file => (file, Examine(file)))];
        if (_files.GroupBy(one => one.Content.Architecture, one => one.File).FirstOrDefault(same => same.Count() > 1) is { } twice)
        {
            throw new UsageException($"{string.Join(" and ", twice)} are for {twice.Key}; name one file for each architecture");
        }
    }

    public Executable[] All => [.. _files.Select(one => one.Content)];

    /// <summary>Sends each file to all queens. One that takes it is enough.</summary>
    public async Task SendAsync(ClientProfile profile, CancellationToken cancellation)
    {
        foreach ((string file, Executable content) in _files)
        {
            int copies = 0;
            foreach (string queen in profile.Queens)
            {
                Console.WriteLine($"sending {file} to {queen}");
                using KubernetesClient client = KubernetesClient.Connect(profile with { Queens = [queen], ChecksQueens = false });
                ApiAnswer answer = await client.UploadAsync(
                    $"{UpgradeClient.Route}/programs/{content.Digest}", () => new StreamContent(UserFile.Open(file)), cancellation);
                if (answer.Ok) copies++;
                else ConsoleReporter.Instance.Warn($"{queen}: {answer.Message}");
            }
            if (copies == 0) throw new UpgradeException($"no queen has taken {file}; remove the cause above, and run this command again");
        }
    }

    /// <summary>Call this before equal digests are taken for equal versions. All managed builds have the same launcher.</summary>
    public void RefuseLaunchers()
    {
        foreach ((string file, Executable content) in _files)
        {
            if (content.Bytes <= ManagedProgram.LargestLauncher) throw OnlyLauncher(file);
        }
    }

    private static UsageException OnlyLauncher(string path) =>
        new($"{path} is only one file of a quick build. Run `./hive install` in that build's folder, on each machine");

    private static Executable Examine(string path)
    {
        using FileStream file = UserFile.Open(path);
        if (!file.CanSeek) throw new UsageException($"{path} is a pipe; write the program to a file first");
        if (ManagedProgram.IsQuickLauncher(path)) throw OnlyLauncher(path);
        Span<byte> header = stackalloc byte[Executable.HeaderBytes];
        int count = file.ReadAtLeast(header, header.Length, throwOnEndOfStream: false);
        string? problem = Executable.Examine(header[..count], file.Length, out string architecture);
        if (problem is not null) throw new UsageException($"{path} {problem}");
        file.Position = 0;
        return new Executable(architecture, ProgramCopy.DigestOf(file), file.Length);
    }
}
