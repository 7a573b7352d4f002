using System.Net;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Images.Registries;
using Hive.Images.Store;
using Hive.Objects;

namespace Hive.Drone.Runtimes.Process;

/// <summary>The images that were pulled or pushed. Their store is opened when the first one is needed.</summary>
/// <param name="used">Tells the ids of the images that containers have.</param>
internal sealed class RegistryImages(ProcessPaths paths, ProcessOptions options, Func<IEnumerable<string>> used)
{
    /// <summary>Held while an image is removed, and while a start claims one.</summary>
    private readonly Lock _lock = new();

    /// <summary>The images of containers that are starting, and so may have no record yet.</summary>
    private readonly List<string> _claimed = [];
    private readonly VolumeImageClaims _volumes = new(paths);
    private (ImageStore Store, ImagePuller Puller)? _opened;

    private (ImageStore Store, ImagePuller Puller) Opened
    {
        get
        {
            lock (_lock)
            {
                if (_opened is { } opened) return opened;
                var store = new ImageStore(paths.Store);
                return (_opened = (store, new ImagePuller(store))).Value;
            }
        }
    }

    /// <summary>Null on a node that never had such an image.</summary>
    private ImageStore? Present => Directory.Exists(paths.Store) ? Opened.Store : null;

    /// <summary>The registry, repository and tag that a short name stands for. Null if the name is not valid.</summary>
    public static RemoteImage? Locate(string reference)
    {
        if (!ImageReference.TryParse(reference, out ImageReference name)) return null;
        string host = name.Registry + "/";
        string repository = name.Repository.StartsWith(host, StringComparison.Ordinal) ? name.Repository[host.Length..] : name.Repository;
        return repository.Split('/').Any(part => part.Length == 0 || part[0] == '.')
            ? null
            : RemoteImage.Of(name.Registry, repository, name.TagOrDigest);
    }

    public StoredImage? Find(string referenceOrId) =>
        Present is { } store ? store.Find(referenceOrId) ?? store.Find(Complete(referenceOrId)) : null;

    /// <summary>Finds a container's image, and keeps it until <see cref="Release"/>.</summary>
    public StoredImage? Claim(ContainerSpec spec)
    {
        lock (_lock)
        {
            StoredImage? image = Find(spec.ImageId) ?? Find(spec.Image);
            if (image is not null) _claimed.Add(image.Id);
            return image;
        }
    }

    /// <summary>Finds a volume's image, and keeps it as long as the volume's folder exists.</summary>
    public StoredImage? ClaimForVolume(string id, string folder)
    {
        lock (_lock)
        {
            StoredImage? image = Find(id);
            if (image is not null) _volumes.Add(image.Id, folder);
            return image;
        }
    }

    public void Release(StoredImage image)
    {
        lock (_lock) _claimed.Remove(image.Id);
    }

    /// <summary>Returns null on success, otherwise the error.</summary>
    public Task<string?> PullAsync(string reference, RegistryCredential? login, CancellationToken cancellation) => ReportAsync(async () =>
    {
        RemoteImage image = Locate(reference) ?? throw new IOException($"\"{reference}\" is not a valid name of an image");
        await Opened.Puller.PullAsync(image, new RegistryAccess
        {
            Login = login is null ? null : new NetworkCredential(login.User, login.Password),
            Mirrors = [.. options.Settings().Get(SettingTable.RegistryMirrors)
                .Where(mirror => mirror.Registry.Equals(image.Registry, StringComparison.OrdinalIgnoreCase))
                .Select(mirror => mirror.Address)],
            AuthorityFolder = options.AuthorityFolder,
        }, cancellation);
    });

    public string? ProgressOf(string reference) =>
        Present is not null && Locate(reference) is { } image ? Opened.Puller.ProgressOf(image)?.ToString() : null;

    /// <summary>Also removes the images that a push has replaced, once no container has them. Returns null on success.</summary>
    public Task<string?> ImportAsync(Stream archive, bool keepsArchive, CancellationToken cancellation) => ReportAsync(async () =>
    {
        await ImageImport.RunAsync(Opened.Store, archive, Complete, keepsArchive, cancellation);
        foreach (StoredImage replaced in Opened.Store.All.Where(image => image.Names.Count == 0)) Remove(replaced.Id);
    });

    public Stream? Export(string reference) => Present?.OpenArchive(Complete(reference));

    /// <summary>False if a container has the image, or there is none.</summary>
    public bool Remove(string id)
    {
        lock (_lock)
        {
            if (_claimed.Contains(id) || used().Contains(id) || _volumes.Contains(id) || Present?.Remove(id) != true) return false;
        }
        Opened.Store.Collect();
        return true;
    }

    private static string Complete(string reference) => Locate(reference)?.ToString() ?? reference;

    private static async Task<string?> ReportAsync(Func<Task> work)
    {
        try
        {
            await work();
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure.Message;
        }
    }
}
