namespace Hive.Compose;

/// <summary>Gives each key of one file its long form, and makes paths absolute. Later steps know only that form.</summary>
/// <param name="folder">Relative paths begin here.</param>
internal sealed class LongForms(string folder, string? home, Remarks remarks)
{
    public void Expand(Element document)
    {
        foreach (Element service in document.EntriesOf("services")) ExpandService(service);
        foreach (string section in ComposeProject.ResourceSections)
        {
            foreach (Element resource in document.EntriesOf(section)) ExpandResource(resource);
        }
        document.Change("include", Each(ExpandInclude));
    }

    public static string CleanPath(string path, string from = "/") =>
        Path.TrimEndingDirectorySeparator(Path.GetFullPath(path, from));

    private void ExpandService(Element service)
    {
        service.Change("extends", Wrap("service"));
        service["extends"]?.Change("file", Absolute);
        service.Change("build", ExpandBuild);
        service.Change("command", command => CommandWords.Split(command, remarks));
        service.Change("entrypoint", command => CommandWords.Split(command, remarks));
        foreach (Element hook in service.ItemsOf("post_start").Concat(service.ItemsOf("pre_stop")))
        {
            hook.Change("command", command => CommandWords.Split(command, remarks));
        }
        service["healthcheck"]?.Change("test", ExpandTest);

        service.Change("environment", Pairs);
        service.Change("env_file", Each(ExpandEnvFile));
        service.Change("labels", Labels);
        service.Change("annotations", Labels);
        service.Change("sysctls", Labels);
        service["deploy"]?.Change("labels", Labels);

        service.Change("depends_on", Keyed(Dependency));
        service.Change("networks", Keyed(name => name.NewText(null)));
        service.Change("ports", ports => ports.NewList(ports.Items.SelectMany(PortSyntax.Expand)));
        service.Change("extra_hosts", ExpandHosts);
        service.Change("dns", AsList);
        service.Change("dns_search", AsList);

        service.Change("volumes", volumes => volumes.NewList(volumes.Items.Select(ExpandVolume)));
        service.Change("devices", Each(MountSyntax.ExpandDevice));
        service.Change("tmpfs", AsList);
        service.Change("secrets", Each(ExpandSecret));
        service.Change("configs", Each(Wrap("source")));
    }

    public static Element Dependency(Element name) =>
        name.NewMapping().Set("condition", "service_started").Set("required", "true");

    private void ExpandResource(Element resource)
    {
        resource.Change("file", Absolute);
        resource.Change("labels", Labels);
        if (resource["external"] is not { Mapping: not null } external) return;
        resource.Set("name", external.Require("name"));
        resource.Set("external", external.NewText("true"));
    }

    private Element ExpandInclude(Element written)
    {
        Element include = Wrap("path")(written);
        include.Change("path", Each(Absolute));
        include.Change("env_file", Each(Absolute));
        include.Change("project_directory", Absolute);
        return include;
    }

    private Element ExpandBuild(Element written)
    {
        Element build = Wrap("context")(written);
        build.Change("context", context => IsRemote(context.Text) ? context : Absolute(context));
        build.Change("args", Pairs);
        build.Change("labels", Labels);
        return build;
    }

    private static bool IsRemote(string context) =>
        context.Contains("://", StringComparison.Ordinal) || context.StartsWith("git@", StringComparison.Ordinal);

    private Element ExpandEnvFile(Element written)
    {
        Element file = Wrap("path")(written);
        file.Change("path", Absolute);
        return file;
    }

    private Element ExpandVolume(Element written)
    {
        Element mount = MountSyntax.ExpandVolume(written, remarks);
        if (mount.Require("type").Text == "bind") mount.Change("source", Absolute);
        mount.Change("target", target => Path.IsPathRooted(target.Text) ? target.NewText(CleanPath(target.Text)) : target);
        return mount with { Spelling = written.Scalar };
    }

    private static Element ExpandSecret(Element written)
    {
        Element secret = Wrap("source")(written);
        secret.SetDefault("target", "/run/secrets/" + secret.Require("source").Text);
        return secret;
    }

    private static Element ExpandTest(Element test) =>
        test.Scalar is null ? test : test.NewList([test.NewText("CMD-SHELL"), test.NewText(test.Text)]);

    private static Element ExpandHosts(Element hosts)
    {
        IEnumerable<Element> entries = hosts.Sequence
            ?? hosts.Entries.SelectMany(host => AsList(host).Items.Select(address => host.NewText($"{host.Key}={address.Text}")));
        return hosts.NewList(entries.Select(entry => entry.Text.Split(['=', ':'], 2) is [var name, var address]
            ? entry.NewText($"{name}={address.Trim('[', ']')}")
            : throw entry.Mistake("must have the form NAME=ADDRESS")));
    }

    private Element Absolute(Element path)
    {
        string full = path.Text;
        if (full is ['~', .. var rest]) full = home is null ? throw path.Mistake("~ needs the variable HOME") : $"{home}/{rest}";
        return path.NewText(CleanPath(full, folder)) with { Spelling = path.Text };
    }

    /// <summary>Turns a list of <c>NAME=value</c> into a mapping.</summary>
    private static Element Pairs(Element list)
    {
        if (list.Mapping is not null) return list;
        Element mapping = list.NewMapping() with { WasList = true };
        foreach (Element item in list.Items)
        {
            string[] sides = (item.Scalar ?? throw item.Mistake("an item must have the form NAME=value")).Split('=', 2);
            mapping.Set(sides[0], item.NewText(sides.ElementAtOrDefault(1)));
        }
        return mapping;
    }

    private static Element Labels(Element list) => Pairs(list).Copy(label => label.IsNull ? label with { Scalar = "" } : label);

    private static Element AsList(Element value) => value.Scalar is null ? value : value.NewList([value.NewText(value.Text)]);

    private static Func<Element, Element> Each(Func<Element, Element> change) =>
        list => list.NewList(AsList(list).Items.Select(change));

    private static Func<Element, Element> Wrap(string key) =>
        value => value.Mapping is null ? value.NewMapping().Set(key, value.Text) : value;

    private static Func<Element, Element> Keyed(Func<Element, Element> valueOf) => list =>
        list.Sequence?.Aggregate(list.NewMapping(), (mapping, name) => mapping.Set(name.Text, valueOf(name))) ?? list;
}
