using System.Globalization;
using Hive.Context;
using Hive.Features.Upgrades;
using Hive.Platform;
using Hive.Upgrades;

namespace Hive.Installation.Upgrading;

/// <summary>The queens and drones that are enabled on this machine, and the programs that they really run.</summary>
internal sealed class MemberServices(CancellationToken cancellation)
{
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(25);

    private readonly Dictionary<(long Bytes, DateTime Written), string> _digests = [];

    /// <summary>Queens first.</summary>
    public UpgradeMember[] Members { get; private set; } = [.. Enabled(isQueen: true), .. Enabled(isQueen: false)];

    public static string UnitOf(UpgradeMember member) =>
        SystemdUnits.Instance(member.IsQueen ? SystemdUnits.Queen : SystemdUnits.Drone, member.Name);

    public void LeaveOut(UpgradeMember member) => Members = [.. Members.Where(one => one != member)];

    /// <summary>The id of a service's process. Zero if it has none.</summary>
    public async Task<int> ProcessOfAsync(UpgradeMember member) =>
        int.Parse(await CallAsync("show", "--value", "--property=MainPID", UnitOf(member)), CultureInfo.InvariantCulture);

    public async Task<bool> RunsAsync(UpgradeMember member, string digest) =>
        DigestOf($"/proc/{await ProcessOfAsync(member)}/exe") == digest;

    /// <summary>The digest of a program if all services run it. Otherwise empty.</summary>
    public async Task<string> CommonDigestAsync(string program)
    {
        string digest = DigestOf(program);
        foreach (UpgradeMember member in Members)
        {
            if (!await RunsAsync(member, digest)) return "";
        }
        return digest;
    }

    public Task ReloadAsync() => CallAsync("daemon-reload");

    /// <summary>Waits until the service says that it is ready. A leader hands over before it stops.</summary>
    public Task RestartAsync(UpgradeMember member, TimeSpan timeout) =>
        TimedCall.RunAsync(["systemctl", "restart", UnitOf(member)], timeout, cancellation);

    /// <summary>Makes all services run a program, also those whose process hangs.</summary>
    public async Task ForceAsync(string program)
    {
        string digest = DigestOf(program);
        foreach (UpgradeMember member in Members)
        {
            if (await RunsAsync(member, digest)) continue;
            try
            {
                await RestartAsync(member, StopPatience);
            }
            catch (UpgradeException failure)
            {
                Console.WriteLine(failure.Message);
                bool hangs = await ProcessOfAsync(member) != 0 && !await RunsAsync(member, digest);
                if (hangs) await CallAsync("kill", "--kill-who=main", "--signal=KILL", UnitOf(member));
            }
        }
    }

    private static IEnumerable<UpgradeMember> Enabled(bool isQueen) =>
        Directory.GetFiles("/etc/systemd/system/multi-user.target.wants", UnitOf(new("*", isQueen))).Order(StringComparer.Ordinal)
            .Select(link => new UpgradeMember(Path.GetFileNameWithoutExtension(link).Split('@', 2)[1], isQueen));

    private Task<string> CallAsync(params string[] words) => TimedCall.RunAsync(["systemctl", .. words], TimedCall.Usual, cancellation);

    /// <summary>Empty if the file or its process is gone.</summary>
    private string DigestOf(string path)
    {
        try
        {
            using FileStream file = SystemFile.Open(path);
            (long, DateTime) version = (file.Length, File.GetLastWriteTimeUtc(file.SafeFileHandle));
            return _digests.TryGetValue(version, out string? known) ? known : _digests[version] = ProgramCopy.DigestOf(file);
        }
        catch (IOException)
        {
            return "";
        }
    }
}
