using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using Hive.Drone.Contracts;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>One volume of one pod that a CSI driver may have mounted. It holds all that is needed to unmount it.</summary>
/// <param name="StagingPath">Empty if the driver does not stage the volume.</param>
/// <param name="Boot">The machine's boot in which the mount was completed. Empty while it is not.</param>
internal sealed record CsiMount(
    int Level, string Pod, string Volume, string Driver, string Handle, string Path, string StagingPath, bool IsAttached, string Boot)
{
    /// <summary>The same for all pods that use the volume.</summary>
    [JsonIgnore]
    public string Identity => CsiNames.InUse(Driver, Handle);

    /// <summary>The paths are those of a kubelet, because drivers and backup programs look there.</summary>
    public static CsiMount Of(string root, string pod, string name, CsiVolume volume, bool stages, bool isAttached)
    {
        var (driver, handle) = (volume.Source.Driver, volume.Source.VolumeHandle);
        string plugin = $"{root}/plugins/kubernetes.io/csi";
        (string path, string staging) = volume.IsBlock
            ? ($"{plugin}/volumeDevices/publish/{volume.Name}/{pod}", $"{plugin}/volumeDevices/staging/{volume.Name}")
            : ($"{root}/pods/{pod}/volumes/kubernetes.io~csi/{volume.Name}/mount",
                $"{plugin}/{driver}/{CsiNames.Hash(handle)}/globalmount");
        return new((int)FormatLevel.Rebuild, pod, name, driver, handle, path, stages ? staging : "", isAttached, "");
    }
}

/// <summary>The <see cref="CsiMount"/>s of this drone, one file for each. A file is durable before its driver is called.</summary>
internal sealed class CsiMounts
{
    private readonly string _folder;
    private readonly ConcurrentDictionary<(string Pod, string Volume), CsiMount> _all = new();

    /// <exception cref="DroneStartException">A file is damaged, or of a later version.</exception>
    public CsiMounts(string dataDirectory)
    {
        _folder = Path.Combine(dataDirectory, "csi");
        foreach (string file in WasUsed ? Directory.GetFiles(_folder, "*.json") : [])
        {
            CsiMount mount = Read(file);
            _all[(mount.Pod, mount.Volume)] = mount;
        }
    }

    /// <summary>False on a node that has never had a driver.</summary>
    public bool WasUsed => Directory.Exists(_folder);

    public IEnumerable<CsiMount> All => _all.Values;

    public CsiMount? Find(string pod, string volume) => _all.GetValueOrDefault((pod, volume));

    public void MarkUsed() => PrivateFiles.CreateFolder(_folder);

    public void Save(CsiMount mount)
    {
        if (mount == Find(mount.Pod, mount.Volume)) return;
        MarkUsed();
        WholeFiles.Write(FileOf(mount), JsonSerializer.SerializeToUtf8Bytes(mount, CsiJson.Default.CsiMount));
        _all[(mount.Pod, mount.Volume)] = mount;
    }

    public void Delete(CsiMount mount)
    {
        File.Delete(FileOf(mount));
        _all.TryRemove((mount.Pod, mount.Volume), out _);
    }

    private static CsiMount Read(string file)
    {
        try
        {
            if (JsonSerializer.Deserialize(SystemFile.ReadBytes(file), CsiJson.Default.CsiMount) is { } mount
                && mount.Level <= (int)FormatTable.Newest)
            {
                return mount;
            }
            throw new DroneStartException($"{file} is of a later version of Hive; run that version");
        }
        catch (JsonException failure)
        {
            throw new DroneStartException($"{file} is damaged. Drain this node, restart the machine, and remove the file", failure);
        }
    }

    private string FileOf(CsiMount mount) => Path.Combine(_folder, CsiNames.Hash($"{mount.Pod}/{mount.Volume}") + ".json");
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(CsiMount))]
internal sealed partial class CsiJson : JsonSerializerContext;
