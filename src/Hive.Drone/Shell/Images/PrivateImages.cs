using System.Collections.Immutable;
using Hive.Drone.Runtimes;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>
/// Stores who may use the images that a login brought to this node. Each has a file with its id as
/// the name, so that all names of an image share it. An image without a file is open to every pod.
/// </summary>
/// <remarks>
/// A runtime shows an image before the drone learns its id. So a pull is noted on the disk before it
/// begins, and each check first closes the images of such notes. This also covers a crash.
/// </remarks>
internal sealed class PrivateImages
{
    private const string NoteExtension = ".pull";

    private readonly string _folder;
    private readonly Func<string, CancellationToken, Task<string?>> _findId;
    private readonly Func<string, bool> _isKnown;
    private readonly Lock _gate = new();
    private ImmutableList<PullNote> _notes;

    /// <param name="findId">Returns the id of the image with this name, or null if the node lacks it.</param>
    /// <param name="isKnown">True for the id of an image that pods could already use. A pull never closes it.</param>
    public PrivateImages(string folder, Func<string, CancellationToken, Task<string?>> findId, Func<string, bool> isKnown)
    {
        _folder = folder;
        _findId = findId;
        _isKnown = isKnown;
        string[] files = Directory.Exists(folder) ? Directory.GetFiles(folder, "*" + NoteExtension) : [];
        _notes = [.. files.Select(ReadNote).OfType<PullNote>()];
    }

    public static PrivateImages Attach(string folder, IContainerRuntime runtime, PulledImages pulled)
    {
        async Task<string?> FindIdAsync(string name, CancellationToken cancellation) =>
            (await runtime.FindImageAsync(name, cancellation))?.Id;

        var images = new PrivateImages(folder, FindIdAsync, pulled.IsKnown);
        pulled.Removed += images.DeleteGrants;
        return images;
    }

    /// <summary>Runs a pull with a login. If it brings a new image, that image has no grants afterwards.</summary>
    /// <exception cref="IOException">The disk is full or damaged.</exception>
    public async Task<T> GuardAsync<T>(string name, Func<Task<T>> pull, CancellationToken cancellation)
    {
        string formerId = await _findId(name, cancellation) ?? "";
        var note = new PullNote(Path.Combine(_folder, $"{Guid.NewGuid():n}{NoteExtension}"), name, formerId);
        WholeFiles.CreateFolder(_folder);
        WholeFiles.Write(note.File, $"{name}\n{formerId}");
        lock (_gate) _notes = _notes.Add(note);
        T result;
        try
        {
            result = await pull();
        }
        finally
        {
            note.HasEnded = true;
        }
        await CloseNotedAsync(cancellation);
        return result;
    }

    /// <summary>Returns the grants of an image, or null if every pod may use it.</summary>
    public async Task<ImageGrants?> FindGrantsAsync(string id, CancellationToken cancellation)
    {
        await CloseNotedAsync(cancellation);
        lock (_gate) return Read(id);
    }

    /// <summary>Lets a namespace use an image. An open image stays open.</summary>
    public void Grant(string id, ImageGrant grant)
    {
        lock (_gate)
        {
            ImageGrants? grants = Read(id);
            if (grants is null || grants.Entries.Contains(grant)) return;
            WholeFiles.Write(FileOf(id), grants.With(grant).ToText());
        }
    }

    /// <summary>
    /// Opens an image to all pods, because a repository has served it without a login. Another
    /// repository than that of the grants proves nothing, because a pull skips the layers that the node has.
    /// </summary>
    public void OpenIfFrom(string id, string repository)
    {
        lock (_gate)
        {
            if (Read(id)?.AreAllFrom(repository) == true) File.Delete(FileOf(id));
        }
    }

    private void DeleteGrants(string id)
    {
        lock (_gate)
        {
            if (File.Exists(FileOf(id))) File.Delete(FileOf(id));
        }
    }

    private static PullNote? ReadNote(string file) => SystemFile.ReadText(file).Split('\n') is [var name, var formerId]
        ? new PullNote(file, name, formerId) { HasEnded = true }
        : null;

    private async Task CloseNotedAsync(CancellationToken cancellation)
    {
        foreach (PullNote note in Volatile.Read(ref _notes))
        {
            // Read first, because a pull that ends during the search may bring an image that the search missed.
            bool hadEnded = note.HasEnded;
            string? id = await _findId(note.Name, cancellation);
            lock (_gate)
            {
                if (id is not null && id != note.FormerId) CloseIfNew(id);
                if (!hadEnded) continue;
                File.Delete(note.File);
                _notes = _notes.Remove(note);
            }
        }
    }

    private void CloseIfNew(string id)
    {
        if (_isKnown(id) || File.Exists(FileOf(id))) return;
        WholeFiles.Write(FileOf(id), ImageGrants.None.ToText());
    }

    private ImageGrants? Read(string id) => File.Exists(FileOf(id)) ? ImageGrants.Parse(SystemFile.ReadLines(FileOf(id))) : null;

    private string FileOf(string id) => Path.Combine(_folder, PulledImages.FileNameOf(id));

    /// <param name="FormerId">The image that had this name before the pull. Empty if there was none.</param>
    private sealed record PullNote(string File, string Name, string FormerId)
    {
        public bool HasEnded { get; set; }
    }
}
