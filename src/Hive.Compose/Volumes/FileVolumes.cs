using System.Text;
using System.Text.Unicode;

namespace Hive.Compose;

/// <summary>Puts secrets, configs and small mounted files into Secrets and ConfigMaps.</summary>
internal static class FileVolumes
{
    private const int Readable = 0b100_100_100, AllPermissions = 0b111_111_111, TagLength = 32;

    /// <summary>A mounted file may hold a password, so it goes into a Secret.</summary>
    public static (Volume, VolumeMount) OfBind(ServiceScope service, Mount mount)
    {
        IProjectFiles files = service.Project.Source.Files;
        bool isFile = files.KindOf(mount.Source) == PathKind.File;
        OrdinalMap<Bytes> data = [];
        var items = new List<KeyToPath>();
        foreach (ProjectFile file in files.List(mount.Source).OrderBy(file => file.Path, StringComparer.Ordinal))
        {
            string path = isFile ? Path.GetFileName(file.Path) : Path.GetRelativePath(mount.Source, file.Path);
            // The rights to write depend on the user's umask, and have no effect in a read-only mount.
            int mode = (int)(file.Mode & ~(UnixFileMode.GroupWrite | UnixFileMode.OtherWrite)) & AllPermissions;
            items.Add(new() { Key = Programs.DataKey(path), Path = path, Mode = mode });
            data = data.With(items[^1].Key, files.ReadBytes(file.Path));
            if (!file.Mode.HasFlag(UnixFileMode.OtherRead)) service.Remarks.Warn(mount.Written, $"only root can read the copy of {path}");
        }
        string name = service.AddVersioned($"{service.Name}-files", new Secret { Data = data });
        var volume = new Volume { Secret = new() { SecretName = name, Items = items } };
        return (volume, new() { MountPath = mount.Target, ReadOnly = true, SubPath = isFile ? items[0].Path : "" });
    }

    /// <summary>Drones of earlier releases give any pod an image whose name it knows, so the tag is too long to guess.</summary>
    public static (Volume, VolumeMount) OfLargeBind(ServiceScope service, Mount mount, string name)
    {
        IProjectFiles files = service.Project.Source.Files;
        string tag = service.Project.Secrets.Conceal(files.DigestOf(mount.Source))[..TagLength];
        string image = $"{NamespacedImages.RepositoryOf(service.Project.Namespace, name)}:{tag}";
        service.Files.Add(new FileImage(image, mount.Source));
        string subPath = files.KindOf(mount.Source) == PathKind.File ? Path.GetFileName(mount.Source) : "";
        var volume = new Volume { Image = new() { Reference = image, PullPolicy = "Never" } };
        return (volume, new() { MountPath = mount.Target, ReadOnly = true, SubPath = subPath });
    }

    public static (Volume, VolumeMount) OfSecret(ServiceScope service, Element use)
    {
        Element secret = service.Project.Resource("secrets", use.Require("source").Text);
        KeyToPath item = ItemOf(service, use, secret);
        string name = ExternalName(secret) ?? service.AddVersioned($"{service.Name}-secret",
            new Secret { Data = OrdinalMap<Bytes>.Empty.With(item.Key, ContentOf(service, secret)) });
        return (new() { Secret = new() { SecretName = name, Items = [item] } }, PlaceOf(use, item, "/run/secrets"));
    }

    public static (Volume, VolumeMount) OfConfig(ServiceScope service, Element use)
    {
        Element config = service.Project.Resource("configs", use.Require("source").Text);
        KeyToPath item = ItemOf(service, use, config);
        string name = ExternalName(config) ?? service.AddVersioned($"{service.Name}-config", MapOf(item.Key, ContentOf(service, config)));
        return (new() { ConfigMap = new() { Name = name, Items = [item] } }, PlaceOf(use, item, "/"));
    }

    private static ConfigMap MapOf(string key, byte[] content) => Utf8.IsValid(content)
        ? new() { Data = StringMap.Of((key, Encoding.UTF8.GetString(content))) }
        : new() { BinaryData = OrdinalMap<Bytes>.Empty.With(key, content) };

    private static string? ExternalName(Element resource)
    {
        string name = resource["name"]?.Text ?? resource.Key;
        return resource["external"].IsOn() ? ComposeNames.OfExternal(name) : null;
    }

    private static KeyToPath ItemOf(ServiceScope service, Element use, Element resource)
    {
        string key = Programs.DataKey(resource.Key);
        UnixFileMode own = resource["file"] is { } file ? service.Project.Source.Files.List(file.Text).FirstOrDefault()?.Mode ?? 0 : 0;
        int usual = own.HasFlag(UnixFileMode.UserExecute) ? Readable | 0b001_001_001 : Readable;
        return new() { Key = key, Path = key, Mode = use["mode"] is { } mode ? ModeOf(mode) : usual };
    }

    /// <summary>YAML has already converted a number such as 0440. A text is octal.</summary>
    private static int ModeOf(Element mode)
    {
        bool isOctal = mode.Spelling is null && mode.Text.Length is > 0 and <= 4 && mode.Text.All(digit => digit is >= '0' and <= '7');
        int bits = isOctal ? Convert.ToInt32(mode.Text, 8) : mode.AsCount();
        return bits <= AllPermissions ? bits : throw mode.Mistake("must be an octal number, such as 0440");
    }

    private static VolumeMount PlaceOf(Element use, KeyToPath item, string folder)
    {
        string target = (use["target"] ?? use.Require("source")).Text;
        return new() { MountPath = LongForms.CleanPath(target, folder), SubPath = item.Path, ReadOnly = true };
    }

    private static byte[] ContentOf(ServiceScope service, Element resource)
    {
        ComposeProject project = service.Project.Source;
        byte[] content = (resource["file"], resource["environment"], resource["content"]) switch
        {
            ({ } file, null, null) => project.Files.KindOf(file.Text) == PathKind.File
                ? project.Files.ReadBytes(file.Text)
                : throw file.Mistake($"there is no file {file.Text}"),
            (null, { } variable, null) =>
                Encoding.UTF8.GetBytes(project.LookUp(variable.Text) ?? throw variable.Mistake($"the variable {variable.Text} is not set")),
            (null, null, { } text) => Encoding.UTF8.GetBytes(text.Text),
            _ => throw resource.Mistake("needs exactly one of file, environment, content and external"),
        };
        if (content.Length <= BindRules.MostFileBytes) return content;
        throw resource.Mistake($"has more than {BindRules.MostFileBytes >> 10} KiB. Mount it under volumes, or put it into the image");
    }
}
