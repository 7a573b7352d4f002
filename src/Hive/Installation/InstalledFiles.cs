using System.Globalization;
using System.Runtime.CompilerServices;
using Hive.Configuration;
using Hive.Platform;

namespace Hive.Installation;

/// <summary>The files of an installation as a service. <c>hive uninstall</c> removes exactly these.</summary>
/// <param name="root">The target file system: <c>/</c>, or a folder for building a package.</param>
/// <param name="prefix"><c>/usr/local</c> for a manual installation, <c>/usr</c> for a package.</param>
/// <param name="commands">The root of the command line, for the manual pages.</param>
internal sealed class InstalledFiles(string root, string prefix, System.CommandLine.Command commands)
{
    private const string OfPackage = "/usr", ByHand = "/usr/local", InBin = "/bin/hive", InLibrary = "/lib/hive/hive";

    /// <summary>
    /// The prefix for a program: that of packages if a package has installed it, otherwise that of
    /// manual installations.
    /// </summary>
    public static string PrefixOf(string executable) =>
        executable is OfPackage + InLibrary or OfPackage + InBin && File.Exists(OfPackage + InLibrary) ? OfPackage : ByHand;

    /// <summary>Whether a package has installed the program. Only the package manager may remove its files.</summary>
    public bool IsPackaged => root == "/" && prefix == OfPackage;

    /// <summary>The path that users and services call.</summary>
    public string Command => prefix + InBin;

    public string Prefix => prefix;

    /// <summary>The file behind <see cref="Command"/>.</summary>
    public string InstalledProgram => prefix + (RuntimeFeature.IsDynamicCodeSupported ? InLibrary : InBin);

    /// <summary>The spare programs of an upgrade lie beside the installed one, so that a rename installs them.</summary>
    /// <remarks>The native program does not start if its name has nothing before the last dot.</remarks>
    public string NextProgram => Path.GetDirectoryName(InstalledProgram) + "/.hive.next";

    /// <inheritdoc cref="NextProgram"/>
    public string PreviousProgram => Path.GetDirectoryName(InstalledProgram) + "/.hive.previous";

    /// <summary>The program from before the last upgrade. The next upgrade replaces it.</summary>
    public string KeptProgram => Path.GetDirectoryName(InstalledProgram) + "/.hive-before-upgrade.bin";

    private string Library => prefix + "/lib/hive";

    private string UnitFolder => prefix == OfPackage ? "/usr/lib/systemd/system" : "/etc/systemd/system";

    /// <summary>Converts a path of the installation to a path below the root.</summary>
    public string Real(string path) => root == "/" ? path : Path.Join(root, path);

    /// <summary>
    /// Copies this program. An existing version is replaced in one step, so that a service that
    /// starts at that moment gets a complete program.
    /// </summary>
    public void WriteProgram(string executable)
    {
        // All users call the program and read its manual.
        HostCalls.UseUsualUmask();
        // A package has installed this program, so it must not be replaced here.
        if (IsPackaged && PrefixOf(executable) == OfPackage) return;
        if (Path.GetFullPath(executable) == Real(prefix + InLibrary)) return;
        string library = BeginLibrary(), command = Real(Command) + WholeFiles.Unfinished;
        WholeFiles.CreateFolder(Path.GetDirectoryName(command)!);
        File.Delete(command);
        if (RuntimeFeature.IsDynamicCodeSupported) PlaceAssemblies(executable, library, command);
        else PlaceExecutable(executable, library, command);
    }

    /// <summary>
    /// A new file gets the SELinux label of its folder, and systemd cannot start a service from one of
    /// <c>lib</c>. The path in that folder is a link, for scripts that name it.
    /// </summary>
    private void PlaceExecutable(string executable, string library, string command)
    {
        File.Copy(executable, command);
        File.SetUnixFileMode(command, (UnixFileMode)0b111_101_101);
        WholeFiles.Place(command, Real(Command));
        LinkLibraryToCommand(library);
    }

    private void LinkLibraryToCommand(string library)
    {
        File.CreateSymbolicLink(Path.Combine(library, "hive"), "../.." + InBin);
        WholeFiles.ReplaceFolder(library, Real(Library));
    }

    /// <summary>A program that is not compiled ahead of time needs the assemblies beside it.</summary>
    private void PlaceAssemblies(string executable, string library, string command)
    {
        ManagedProgram.Copy(executable, library);
        WholeFiles.ReplaceFolder(library, Real(Library));
        File.CreateSymbolicLink(command, ".." + InLibrary);
        WholeFiles.Rename(command, Real(Command));
    }

    /// <summary>Writes the systemd units, shell completions and manual pages.</summary>
    public void WriteTexts()
    {
        // An installation by hand comes first on the path and in systemd: it would hide the package.
        if (IsPackaged) new InstalledFiles(root, ByHand, commands).RemoveAll();
        foreach ((string path, string text) in Texts())
        {
            WholeFiles.CreateFolder(Path.GetDirectoryName(Real(path))!);
            bool isUnit = path.StartsWith(UnitFolder, StringComparison.Ordinal);
            WholeFiles.Write(Real(path), text, WholeFiles.Public, isUnit ? default : Durability.Cache("no service needs the help"));
        }
    }

    /// <summary>Writes only the units of queens and drones, for a program that may yet have to go back.</summary>
    public void WriteMemberUnits()
    {
        foreach ((string path, string text) in MemberUnits()) WholeFiles.Write(Real(path), text, WholeFiles.Public);
    }

    public void KeepPreviousProgram()
    {
        if (File.Exists(Real(PreviousProgram))) WholeFiles.Rename(Real(PreviousProgram), Real(KeptProgram));
    }

    /// <summary>Removes the folder of a quick build, once upgrades have put a native executable in the place of the command.</summary>
    public void RemoveOutdatedLibrary()
    {
        bool areTwoPrograms = IsRegularFile(Real(prefix + InLibrary)) && IsRegularFile(Real(Command));
        if (areTwoPrograms) LinkLibraryToCommand(BeginLibrary());
    }

    /// <summary>Returns an empty folder that is to replace the one in <c>lib</c>.</summary>
    private string BeginLibrary()
    {
        string library = Real(Library) + WholeFiles.Unfinished;
        FileTree.Delete(library);
        WholeFiles.CreateFolder(library);
        return library;
    }

    private static bool IsRegularFile(string path) => new FileInfo(path) is { Exists: true, LinkTarget: null };

    public void RemoveTrialPods()
    {
        string state = Real(InstalledPaths.StateFolder);
        foreach (string member in Directory.Exists(state) ? Directory.GetDirectories(state) : [])
        {
            FileTree.Delete(TrialPodIn(member));
        }
    }

    /// <summary>The manifest of the static pod with which an upgrade tries a drone.</summary>
    public static string TrialPodIn(string droneFolder) => Path.Combine(droneFolder, "manifests", "hive-upgrade-trial.yaml");

    /// <summary>Deletes what an upgrade has left. The state goes last, so that the rest is deleted after a crash.</summary>
    public void ForgetUpgrade()
    {
        RemoveTrialPods();
        string[] paths = [NextProgram, PreviousProgram + WholeFiles.Unfinished, PreviousProgram, InstalledPaths.UpgradeFolder];
        foreach (string path in paths) FileTree.Delete(Real(path));
    }

    /// <summary>Makes the links of <c>systemctl enable</c> durable.</summary>
    public void SyncEnabledUnits() => WholeFiles.Sync(Real("/etc/systemd/system/multi-user.target.wants"));

    /// <summary>Some distributions lack this folder. A queen can write there only if it exists when the service starts.</summary>
    public void CreateBackupFolder() => WholeFiles.CreateFolder(Real(InstalledPaths.BackupFolder));

    /// <summary>Gives queens the right to hold the cluster's API address, or takes it away.</summary>
    public void AllowApiAddress(bool allowed) =>
        SetAddition(SystemdUnits.Queen, "api-address.conf", allowed ? SystemdUnits.ApiAddressText : null);

    /// <summary>
    /// Lets drones keep their pods below their own control group, or ends that. An older systemd
    /// would warn at each reload.
    /// </summary>
    public void DelegateSubgroup(bool wanted) =>
        SetAddition(SystemdUnits.Drone, "subgroup.conf", wanted && SystemdVersion() >= 254 ? SystemdUnits.SubgroupText : null);

    /// <summary>systemd's private library has the version in its name. Zero if there is none.</summary>
    private int SystemdVersion()
    {
        const string Name = "libsystemd-shared-";
        string usual = Real("/usr/lib");
        string[] parents = [usual, Real("/usr/lib64"), .. Directory.Exists(usual) ? Directory.GetDirectories(usual, "*-linux-*") : []];
        return parents.Select(parent => Path.Combine(parent, "systemd")).Where(Directory.Exists)
            .SelectMany(folder => Directory.GetFiles(folder, Name + "*"))
            .Select(file => string.Concat(Path.GetFileName(file)[Name.Length..].TakeWhile(char.IsAsciiDigit)))
            .Select(digits => int.TryParse(digits, CultureInfo.InvariantCulture, out int version) ? version : 0).DefaultIfEmpty().Max();
    }

    /// <param name="text">Null removes the addition.</param>
    private void SetAddition(string unit, string name, string? text)
    {
        string folder = Real($"/etc/systemd/system/{unit}.d"), file = Path.Combine(folder, name);
        if (text is not null)
        {
            WholeFiles.CreateFolder(folder);
            WholeFiles.Write(file, text, WholeFiles.Public);
        }
        else if (File.Exists(file))
        {
            File.Delete(file);
            if (!Directory.EnumerateFileSystemEntries(folder).Any()) Directory.Delete(folder);
        }
    }

    /// <summary>Removes everything that an installation has written.</summary>
    public void RemoveAll()
    {
        foreach ((string path, _) in Texts()) FileTree.Delete(Real(path));
        FileTree.Delete(Real(Command));
        FileTree.Delete(Real(KeptProgram));
        FileTree.Delete(Real(Library));
    }

    private (string Path, string Text)[] MemberUnits() =>
    [
        ($"{UnitFolder}/{SystemdUnits.Queen}", SystemdUnits.QueenText(Command)),
        ($"{UnitFolder}/{SystemdUnits.Drone}", SystemdUnits.DroneText(Command)),
    ];

    private (string Path, string Text)[] Texts() =>
    [
        .. MemberUnits(),
        ($"{UnitFolder}/{SystemdUnits.UpgradeTrigger}", SystemdUnits.UpgradeTriggerText),
        ($"{UnitFolder}/{SystemdUnits.Upgrade}", SystemdUnits.UpgradeText(Command, PreviousProgram, prefix)),
        (prefix + "/share/bash-completion/completions/hive", ShellCompletion.Script("bash")),
        (prefix + "/share/zsh/site-functions/_hive", ShellCompletion.Script("zsh")),
        (prefix + "/share/fish/vendor_completions.d/hive.fish", ShellCompletion.Script("fish")),
        .. ManualPages.All(commands).Select(page => ($"{prefix}/share/man/man1/{page.Name}.1", page.Text)),
    ];
}
