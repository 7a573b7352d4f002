namespace Hive.Compose;

/// <summary>Reads Compose files into one document, with all that they extend and include.</summary>
/// <param name="folder">The project's folder.</param>
/// <param name="includers">The files whose <c>include</c> has led here.</param>
internal sealed class DocumentLoader(
    IProjectFiles files, string folder, Func<string, string?> variables, Remarks remarks, string[] includers)
{
    private const int MostLevels = 32;

    public Element Load(IReadOnlyList<ComposeSource> sources)
    {
        Invariant.Check(sources.Count > 0);
        Element merged = new Element(new(sources[0].Path, 1)).NewMapping();
        foreach (Element document in sources.SelectMany(source => Parse(source, folder)))
        {
            foreach (Element include in document.ItemsOf("include")) merged = Merging.Merge(merged, Include(include));
            document.Remove("include");
            foreach (Element service in document.EntriesOf("services"))
            {
                document.Section("services").Set(service.Key, Extend(service, document, level: 0));
            }
            merged = Merging.Finish(Merging.Merge(merged, document));
        }
        var defaults = new ServiceDefaults(folder, variables);
        foreach (Element service in merged.EntriesOf("services")) defaults.Add(service);
        return merged;
    }

    /// <summary>Reads the named files of variables, or else the folder's <c>.env</c>.</summary>
    public static EnvFile ReadVariables(
        IProjectFiles files, string folder, IReadOnlyList<string> named, Func<string, string?> outer, Remarks remarks)
    {
        if (named.Count == 0) named = ProjectVariables.UsualEnvFiles([folder], files, outer);
        var read = new EnvFile(outer, remarks);
        foreach (string file in named) read.Read(file, files.ReadText(file));
        return read;
    }

    private IEnumerable<Element> Parse(ComposeSource source, string from)
    {
        foreach (Element written in ComposeYaml.Read(source.Path, source.Text))
        {
            if (written.Mapping is null) throw written.Mistake("a Compose file must be a mapping with the key services");
            Element document = new Interpolation(variables, remarks).Apply(written).Copy(RefuseZeroByte);
            new LongForms(from, variables("HOME"), remarks).Expand(document);
            yield return document;
        }
    }

    private static Element RefuseZeroByte(Element value) =>
        value.Scalar.AsSpan().Contains('\0') ? throw value.Mistake("has a zero byte") : value;

    private ComposeSource Open(Element path) => files.KindOf(path.Text) == PathKind.File
        ? new(path.Text, files.ReadText(path.Text))
        : throw path.Mistake($"there is no file {path.Text}");

    private Element Extend(Element service, Element document, int level)
    {
        if (service["extends"] is not { } extends) return service.Copy();
        if (level == MostLevels) throw extends.Mistake("the services extend each other in a circle");
        if (extends["file"] is { } file)
        {
            document = Parse(Open(file), Path.GetDirectoryName(file.Text)!).FirstOrDefault() ?? file.NewMapping();
        }
        string name = extends.Require("service").Text;
        Element model = document["services"]?[name] ?? throw extends.Mistake($"there is no service {name}");
        Element merged = Merging.Merge(Extend(model, document, level + 1), service.Copy(), Merging.ServiceDepth);
        merged.Remove("extends");
        return merged with { Place = service.Place };
    }

    private Element Include(Element include)
    {
        ComposeSource[] sources = [.. include.ItemsOf("path").Select(Open)];
        if (sources.Length == 0) throw include.Mistake("needs the key path");
        if (includers.Contains(sources[0].Path) || includers.Length == MostLevels)
        {
            throw include.Mistake("the files include each other in a circle");
        }
        string home = include["project_directory"]?.Text ?? Path.GetDirectoryName(sources[0].Path)!;
        EnvFile inner = ReadVariables(files, home, include.TextsOf("env_file"), variables, remarks);
        return new DocumentLoader(files, home, inner.LookUp, remarks, [.. includers, sources[0].Path]).Load(sources);
    }
}
