namespace Hive.Compose;

/// <summary>Expands the short forms of volumes and devices, <c>[SOURCE:]TARGET[:OPTIONS]</c>.</summary>
internal static class MountSyntax
{
    public static Element ExpandVolume(Element volume, Remarks remarks)
    {
        if (volume.Mapping is not null) return volume;
        string[] parts = Split(volume);
        Element mount = volume.NewMapping();
        if (parts is [var only]) return mount.Set("type", "volume").Set("target", only);
        if (parts[0] is [var drive] && char.IsLetter(drive))
        {
            throw volume.Mistake($"\"{drive}:\" means a drive of Windows. Use a relative path, or a longer name for the volume");
        }
        mount.Set("type", parts[0][0] is '.' or '/' or '~' ? "bind" : "volume");
        mount.Set("source", parts[0]).Set("target", parts[1]);
        foreach (string option in parts.Skip(2).SelectMany(options => options.Split(','))) AddOption(mount, option, remarks);
        return mount;
    }

    public static Element ExpandDevice(Element device)
    {
        if (device.Mapping is not null) return device;
        string[] parts = Split(device);
        return device.NewMapping()
            .Set("source", parts[0])
            .Set("target", parts.ElementAtOrDefault(1) ?? parts[0])
            .Set("permissions", parts.ElementAtOrDefault(2) ?? "rwm");
    }

    private static string[] Split(Element mount)
    {
        string[] parts = mount.Text.Split(':');
        bool isValid = parts.Length <= 3 && !parts.Contains("");
        return isValid ? parts : throw mount.Mistake($"\"{mount.Text}\" does not have the form SOURCE:TARGET[:OPTIONS]");
    }

    private static void AddOption(Element mount, string option, Remarks remarks)
    {
        switch (option)
        {
            case "ro":
                mount.Set("read_only", "true");
                break;
            case "rw":
                mount.Remove("read_only");
                break;
            case "nocopy":
                mount.Section("volume").Set("nocopy", "true");
                break;
            case "z" or "Z":
                mount.Section("bind").Set("selinux", option);
                break;
            case "private" or "rprivate" or "shared" or "rshared" or "slave" or "rslave":
                mount.Section("bind").Set("propagation", option);
                break;
            default:
                remarks.Warn(mount, $"the option \"{option}\" has no effect");
                break;
        }
    }
}
