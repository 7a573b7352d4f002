using Hive.Platform;
using Hive.Primitives;

namespace Hive.Images.Layers;

/// <summary>Applies one layer to the tree of the layers below it. No other process may change the tree meanwhile.</summary>
internal sealed class LayerChanges
{
    private const string Whiteout = ".wh.", Opaque = ".wh..wh..opq", Capabilities = "security.capability";
    private readonly string _root;
    private readonly TreeWriter _tree;
    private readonly WorkBudget _budget;

    /// <summary>The paths of this layer with their parents. Its own whiteouts do not hide them.</summary>
    private readonly HashSet<string> _own = new(StringComparer.Ordinal);

    /// <summary>The folders that have nothing of lower layers any more. A further mark has no work in them.</summary>
    private readonly HashSet<string> _cleared = new(StringComparer.Ordinal);

    /// <param name="reserve">Gets the size of each entry before it is written, and throws if there is no room.</param>
    /// <param name="budget">Pays a step for each path that is written or hidden, and the length of those that are remembered.</param>
    public LayerChanges(string root, Action<long> reserve, WorkBudget budget) =>
        (_root, _budget, _tree) = (root, budget, new TreeWriter(root, reserve, (path, item) => Describe(root + path, item), Own));

    /// <exception cref="ImageException">The layer is malformed, or an entry cannot be written.</exception>
    public void Apply(Stream archive)
    {
        var items = new TarItems(archive);
        _tree.Unpack(items, item => Apply(item, items));
    }

    private void Apply(TarItem item, TarItems content)
    {
        (string named, string name) = _tree.Split(item.Name);
        // The root belongs to the container, whatever a layer says about it.
        if (name.Length == 0) return;
        // A user namespace may not create devices. Each container gets the usual ones anyway.
        if (UserNamespace.IsNested && item.Kind is TarItemKind.CharacterDevice or TarItemKind.BlockDevice) return;
        if (name == Opaque) HideContent(_tree.Enter(named));
        else if (name.StartsWith(Whiteout, StringComparison.Ordinal)) ApplyWhiteout(named, name[Whiteout.Length..]);
        else _tree.Write(item, $"{_tree.Enter(named)}/{name}", content.CopyTo);
    }

    private void ApplyWhiteout(string named, string name)
    {
        string folder = RootedPath.Resolve(_root, named);
        if (name is "" or "." or "..") throw new ImageException($"the whiteout {folder}/{Whiteout}{name} names no file");
        // Some tools also list the content of a folder that they have deleted.
        if (FileCalls.Find($"{_root}{folder}/") is not { IsFolder: true } parent) return;
        _tree.KeepTime(folder, parent.Modified);
        Hide($"{folder}/{name}");
    }

    private void Own(string path)
    {
        if (_own.Add(path)) Spend(path.Length);
    }

    private void Spend(int bytes)
    {
        _budget.Charge(1, bytes);
        if (_budget.IsSpent) throw new ImageException("a layer has too many or too long paths; split it into several layers");
    }

    private void Hide(string path)
    {
        Spend(0);
        if (!_own.Contains(path)) _tree.Delete(path);
        else if (_tree.IsFolder(path)) HideContent(path);
    }

    private void HideContent(string folder)
    {
        if (!_cleared.Add(folder)) return;
        foreach (string entry in Directory.GetFileSystemEntries(_root + folder)) Hide($"{folder}/{Path.GetFileName(entry)}");
    }

    private static void Describe(string full, TarItem item)
    {
        // The owner comes first, because a change of it removes set-user-id bits and capabilities.
        FileCalls.SetOwner(full, item.User, item.Group);
        if (item.Kind != TarItemKind.SymbolicLink) File.SetUnixFileMode(full, item.Mode);
        foreach ((string name, byte[] value) in item.Attributes) SetAttribute(full, name, value);
    }

    /// <summary>
    /// Attributes in <c>trusted.</c> and <c>user.overlay.</c> would steer overlayfs, and SELinux labels
    /// belong to the machine that made the image.
    /// </summary>
    private static void SetAttribute(string full, string name, byte[] value)
    {
        if (name.StartsWith("trusted.", StringComparison.Ordinal) || name == "security.selinux") return;
        if (name.StartsWith("user.overlay.", StringComparison.Ordinal)) return;
        if (!FileCalls.TrySetAttribute(full, name, value) && name == Capabilities)
        {
            throw new IOException("the file system of the drone's folder cannot store the capabilities of programs");
        }
    }
}
